import { describe, expect, it } from 'vitest';
import {
  thresholdOperators,
  type RunResult,
  type ThresholdOperator,
  type ThresholdPlan,
} from '../../contract/index.js';
import {
  control,
  failed,
  fault,
  latency,
  nothingMeasured,
  round,
  run,
  undecided,
} from '../../reports/benchmark/testing.js';
import { metricNamed, metrics } from './metrics.js';
import { firstImpossibleThreshold, evaluateThreshold, thresholdsFor } from './thresholds.js';

function threshold(metric: string, operator: ThresholdOperator, limit: number): ThresholdPlan {
  return {
    text: `${metric}${operator}${limit}`,
    strategy: null,
    metric,
    operator,
    limit,
    unit: metricNamed(metric)!.unit,
  };
}

const evaluated = (one: ThresholdPlan, of: RunResult) => evaluateThreshold(one, of);

describe('a threshold', () => {
  it.each<[ThresholdOperator, readonly boolean[]]>([
    ['<', [true, false, false]],
    ['<=', [true, true, false]],
    ['>', [false, false, true]],
    ['>=', [false, true, true]],
    ['==', [false, true, false]],
    ['!=', [true, false, true]],
  ])('with %s holds below, at and above its limit as it says', (operator, expected) => {
    const seen = [1, 2, 3].map((starved) => run('a', { fairness: { jain: 1, starved } }));
    expect(seen.map((one) => evaluated(threshold('starved', operator, 2), one).ok)).toEqual(expected);
  });

  it('reports the measured value in the unit of its metric', () => {
    expect(evaluated(threshold('acquire.p99', '<', 5000), run('a'))).toMatchObject({
      observed: 1930,
      unit: 'us',
      ok: true,
    });
    const refused = { busy: 312, tooLate: 0, unreachable: 0 };
    expect(evaluated(threshold('refused.busy', '<', 0.005), run('a', { attempts: 31_200, refused }))).toMatchObject({
      observed: 0.01,
      ok: false,
    });
  });

  it.each<[string, Parameters<typeof run>[1], string]>([
    ['extend.p99', {}, 'no extend latency was measured'],
    [
      'acquire.p99',
      { latencyUs: { acquire: latency(400, null, 900, 412) } },
      'p99 needs 1,000 samples, and this run has only 412. Use a --duration that is 3 times as long',
    ],
    ['wait.max', { waitUs: nothingMeasured }, 'no wait latency was measured'],
    ['violations', { verdicts: [] }, 'did not check'],
    ['violations', { verdicts: [undecided('mutual-exclusion', 'a worker died')] }, 'inconclusive'],
    ['commandsPerGrant', { commandsPerGrant: null }, 'cannot see their commands'],
    ['commandsPerGrant', { commandsPerGrant: null, grants: 0 }, 'cannot see their commands'],
    ['commandsPerGrant', { commandsPerGrant: null, grants: 0, grantsInWindow: 0 }, 'no client acquired the lock'],
    // Earlier versions stored 0 for lock files.
    ['roundTripsPerGrant', { roundTripsPerGrant: 0 }, 'cannot see their commands'],
    ['starved', { fairness: { jain: null, starved: 0 } }, 'no client acquired the lock'],
    ['throughput', { throughputHz: 0, repeats: [round(1, 0)] }, 'Use a longer --duration'],
    ['trialsViolated', { trials: { count: 5, violated: 0 }, faults: [fault({ effective: false })] }, 'inconclusive'],
    ['jain', { fairness: { jain: null, starved: 0 } }, 'no client acquired the lock'],
  ])('on %s counts as failed if there is no value', (metric, changes, words) => {
    for (const operator of ['<', '>=', '!='] as const) {
      const { observed, ok, why } = evaluated(threshold(metric, operator, 600), run('a', changes));
      expect([observed, ok]).toEqual([null, false]);
      expect(why).toContain(words);
    }
  });

  it('uses the highest number of violations of any check, like the table report', () => {
    const verdicts = [
      failed('mutual-exclusion', 7),
      failed('mutual-exclusion-recheck', 9),
      failed('keys-left', 99, [], false),
    ];
    expect(evaluated(threshold('violations', '==', 0), run('a', { verdicts })).observed).toBe(9);
  });

  it('applies to the strategy that it names, or to all that use a lock', () => {
    const all = threshold('jain', '>', 0.9);
    const named = { ...all, strategy: 'none' };
    const labels = (label: string, one: RunResult) =>
      thresholdsFor({ thresholds: [all, named] }, { label, topology: one.topology }).map(({ strategy }) => strategy);
    expect(labels('single', run('single'))).toEqual([null]);
    expect(labels('none', control(3))).toEqual(['none']);
  });

  it('applies to each failover run of the lock that it names', () => {
    const thresholds = ['a', 'b'].map((strategy) => ({ ...threshold('errors', '<', 1), strategy }));
    const lock = { label: 'a (crash)', topology: run('a').topology, failover: { lock: 'a', how: 'crash' } } as const;
    expect(thresholdsFor({ thresholds }, lock)).toEqual([thresholds[0]]);
  });

  it('is repeated in its result, without the strategy', () => {
    const shown = { text: 'errors<1', metric: 'errors', operator: '<', limit: 1, unit: 'count' } as const;
    expect(evaluated({ ...shown, strategy: 'a' }, run('a'))).toEqual({ ...shown, observed: 0, ok: true, why: '' });
    expect(evaluated({ ...shown, strategy: 'a', metric: 'luck' }, run('a'))).toEqual({
      ...shown,
      metric: 'luck',
      observed: null,
      ok: false,
      why: 'lockbench has no metric with the name luck',
    });
  });
});

describe('a threshold on one call', () => {
  const requests = { asked: 105, succeeded: 75, gaveUp: 5, failed: 20, open: 5 };
  const responseUs = latency(10, 70, 90);
  const calls = [
    { name: 'unused', responseUs, requests: { ...requests, asked: 0 } },
    { name: 'uncounted', responseUs },
    { name: 'untimed', requests },
    { name: 'pay', responseUs, requests, throughputHz: 7.5, errors: 19 },
  ];
  const unsent = { count: 900, failed: 900, open: 0, surplus: 0 };
  const app = { ...run('shop', { unsent, errors: { TypeError: 400 } }), calls: { calls } } as unknown as RunResult;

  it.each([
    ['response.p99', 70],
    ['wait.max', 90],
    ['throughput', 7.5],
    ['attempts', 105],
    ['grants', 75],
    ['errors', 19],
    ['failed', 0.25],
  ])('reads %s from this call alone', (metric, observed) => {
    expect(evaluated({ ...threshold(metric, '>', 0), call: 'pay' }, app)).toMatchObject({
      call: 'pay',
      observed,
      ok: true,
    });
  });

  it.each(['unused', 'uncounted', 'untimed', 'unknown'])('fails for an %s call', (call) => {
    const one = { ...threshold('errors', '==', 0), call };
    const expected = { observed: null, ok: false, why: `no call of ${call} was measured` };
    expect(evaluated(one, app)).toMatchObject(expected);
    expect(evaluated(one, run('a'))).toMatchObject(expected);
  });
});

describe('a threshold on a lock that has not recovered', () => {
  const stuck = run('a', {
    faults: [fault()],
    outages: [{ round: 1, fromMs: 2500, untilMs: 3000, hasEnded: false }],
    waitUs: { ...latency(10, null, 90), atLeast: ['p99', 'max'] },
  });
  const why = 'the lock did not recover in the last 500ms of the run, so this metric has no upper bound';

  it.each([
    threshold('outage', '<', 1e6),
    threshold('outage', '<=', 1e6),
    threshold('failed', '==', 0),
    threshold('wait.max', '<', 100),
    threshold('wait.p99', '<', 100),
  ])('fails if the figure would have grown: $text', (one) => {
    expect(evaluated(one, stuck)).toMatchObject({ observed: null, ok: false, why });
  });

  it.each([
    threshold('outage', '>', 0),
    threshold('outage', '>=', 0),
    threshold('outage', '!=', 0),
    threshold('wait.p50', '<', 100),
    threshold('acquire.max', '<', 1e6),
  ])('can hold if it is no upper limit, or if the figure is final: $text', (one) => {
    expect(evaluated(one, stuck).ok).toBe(true);
  });

  it('shows a figure that is too high already', () => {
    expect(evaluated(threshold('outage', '<', 1000), stuck)).toMatchObject({ observed: 500_000, ok: false, why: '' });
  });

  it('takes a wait as it is, unless it was cut short', () => {
    const one = threshold('wait.max', '<', 100);
    expect(evaluated(one, { ...stuck, faults: [] })).toMatchObject({ ok: false, isUnconfirmed: true });
    expect(evaluated(one, { ...stuck, waitUs: latency(10, null, 90) }).ok).toBe(true);
  });

  it('names a starved machine as the reason for an open recovery', () => {
    const failover = { recovery: 'not decided', wasStarved: true } as NonNullable<RunResult['failover']>;
    expect(evaluated(threshold('outage', '<', 1), run('a', { failover })).why).toContain('starved of CPU');
  });

  it.each([
    ['not decided', 'outage', { ok: false, why: 'the run ended too early to tell whether the lock recovers' }],
    ['not decided', 'errors', { ok: true }],
    ['recovered', 'outage', { ok: true }],
  ])('evaluates a failover that is %s by %s as %j', (recovery, metric, expected) => {
    const failover = { recovery } as NonNullable<RunResult['failover']>;
    expect(evaluated(threshold(metric, '<', 1), run('a', { failover }))).toMatchObject(expected);
  });
});

describe('a threshold that failed while the rate was rising', () => {
  const one = threshold('wait.p99', '<', 100);
  const limits = [
    { threshold: 'errors<1', atMs: 1000, rateHz: 10, observed: 3 },
    { threshold: one.text, atMs: 2000, rateHz: 20, observed: 150 },
  ];
  const course = { startedAt: '', outages: [], limits };

  it.each([
    [50, 150],
    [null, 150],
    [120, 120],
  ])('fails with an overall value of %s, and shows %s', (p99, observed) => {
    expect(evaluated(one, run('a', { course, waitUs: latency(10, p99, 900) }))).toMatchObject({ observed, ok: false });
  });

  it('does not fail another threshold', () => {
    expect(evaluated(threshold('wait.p99', '<', 1e6), run('a', { course }))).toMatchObject({
      observed: 41_200,
      ok: true,
    });
  });
});

describe('ending a run early', () => {
  const hopeless = (one: ThresholdPlan, of: RunResult, last: boolean) =>
    firstImpossibleThreshold([one], of, last)?.text ?? null;
  const violated = run('a', { verdicts: [failed('mutual-exclusion', 2)] });

  it('happens when a metric that only grows has crossed its limit', () => {
    expect(hopeless(threshold('violations', '==', 0), violated, false)).toBe('violations==0');
    const unfair = run('a', { fairness: { jain: 0.5, starved: 1 } });
    expect(hopeless(threshold('starved', '==', 0), unfair, false)).toBeNull();
    expect(hopeless(threshold('starved', '==', 0), unfair, true)).toBe('starved==0');
    expect(hopeless(threshold('violations', '<=', 2), violated, false)).toBeNull();
    expect(hopeless(threshold('acquire.max', '<', 9000), run('a'), false)).toBe('acquire.max<9000');
  });

  it.each([
    [1, ['<', '<=', '==']],
    [2, ['<']],
    [3, []],
  ])('happens at a count of 2 and a limit of %s for the operators %j', (limit, expected) => {
    const ending = thresholdOperators.filter((operator) =>
      hopeless(threshold('violations', operator, limit), violated, false),
    );
    expect(ending).toEqual(expected);
  });

  it('happens after an outage that was too long', () => {
    const outages = [{ round: 1, fromMs: 0, untilMs: 500, hasEnded: true }];
    expect(hopeless(threshold('outage', '<', 1000), run('a', { outages }), false)).toBe('outage<1000');
  });

  it('names the first threshold that can no longer be met', () => {
    const all = ['errors', 'wait.p99', 'violations', 'wait.max'].map((metric) => threshold(metric, '<', 1));
    expect(firstImpossibleThreshold(all, violated, false)).toMatchObject({ metric: 'violations', observed: 2 });
    expect(firstImpossibleThreshold(all, violated, true)).toMatchObject({ metric: 'wait.p99' });
  });

  it('waits for the last round if more rounds can improve the value', () => {
    for (const one of [
      threshold('acquire.p99', '<', 1),
      threshold('grants', '>', 1e9),
      threshold('extend.p99', '<', 1),
      threshold('extend.max', '<', 0),
    ]) {
      expect(hopeless(one, run('a'), false)).toBeNull();
      expect(hopeless(one, run('a'), true)).toBe(one.text);
    }
  });

  it('does not happen while all thresholds are met', () => {
    expect(hopeless(threshold('jain', '>', 0.9), run('a'), true)).toBeNull();
  });
});

describe('the metrics', () => {
  it('have unique names, and return a value or the reason why there is none', () => {
    expect(new Set(metrics.map(({ name }) => name)).size).toBe(metrics.length);
    for (const metric of metrics) {
      const figure = metric.of(run('a'));
      if (typeof figure === 'string') expect(figure, metric.name).toMatch(/\w/);
      else expect(figure, metric.name).toBeGreaterThanOrEqual(0);
    }
  });
});
