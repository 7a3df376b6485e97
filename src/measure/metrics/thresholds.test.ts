import { describe, expect, it } from 'vitest';
import type { RunResult, ThresholdOperator, ThresholdPlan } from '../../contract/index.js';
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
import { firstImpossibleThreshold, judgeThreshold, thresholdsFor } from './thresholds.js';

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

const judged = (one: ThresholdPlan, of: RunResult) => judgeThreshold(one, of);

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
    expect(seen.map((one) => judged(threshold('starved', operator, 2), one).ok)).toEqual(expected);
  });

  it('reports the measured value in the unit of its metric', () => {
    expect(judged(threshold('acquire.p99', '<', 5000), run('a'))).toMatchObject({
      observed: 1930,
      unit: 'us',
      ok: true,
    });
    const refused = { busy: 312, tooLate: 0, unreachable: 0 };
    expect(judged(threshold('refused.busy', '<', 0.005), run('a', { attempts: 31_200, refused }))).toMatchObject({
      observed: 0.01,
      ok: false,
    });
  });

  it.each<[string, Parameters<typeof run>[1], string]>([
    ['extend.p99', {}, 'no extend latency was measured'],
    [
      'acquire.p99',
      { latencyUs: { acquire: latency(400, null, 900, 412) } },
      'measured only 412 times, but p99 needs 1,000 values. Use a --duration that is 3 times as long',
    ],
    ['wait.max', { waitUs: nothingMeasured }, 'no wait latency was measured'],
    ['violations', { verdicts: [] }, 'did not check'],
    ['violations', { verdicts: [undecided('mutual-exclusion', 'a worker died')] }, 'could not decide'],
    ['commandsPerGrant', { commandsPerGrant: null }, 'cannot see their commands'],
    ['commandsPerGrant', { commandsPerGrant: null, grants: 0 }, 'no client got the lock'],
    // Earlier versions stored 0 for lock files.
    ['roundTripsPerGrant', { roundTripsPerGrant: 0 }, 'cannot see their commands'],
    ['starved', { fairness: { jain: null, starved: 0 } }, 'no client got the lock'],
    ['throughput', { throughputHz: 0, repeats: [round(1, 0)] }, 'Use a longer --duration'],
    [
      'trialsViolated',
      { trials: { count: 5, violated: 0 }, faults: [fault({ effective: false })] },
      'could not decide',
    ],
    ['jain', { fairness: { jain: null, starved: 0 } }, 'no client got the lock'],
  ])('on %s counts as failed if there is no value', (metric, changes, words) => {
    for (const operator of ['<', '>=', '!='] as const) {
      const { observed, ok, why } = judged(threshold(metric, operator, 1), run('a', changes));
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
    expect(judged(threshold('violations', '==', 0), run('a', { verdicts })).observed).toBe(9);
  });

  it('applies to the contestant that it names, or to all contestants that use a lock', () => {
    const all = threshold('jain', '>', 0.9);
    const named = { ...all, strategy: 'none' };
    const labels = (label: string, one: RunResult) =>
      thresholdsFor({ thresholds: [all, named] }, { label, topology: one.topology }).map(({ strategy }) => strategy);
    expect(labels('single', run('single'))).toEqual([null]);
    expect(labels('none', control(3))).toEqual(['none']);
  });
});

describe('ending a run early', () => {
  const hopeless = (one: ThresholdPlan, of: RunResult, last: boolean) =>
    firstImpossibleThreshold([one], of, last)?.text ?? null;
  const violated = run('a', { verdicts: [failed('mutual-exclusion', 2)] });

  it('happens when a metric that only grows has crossed its limit', () => {
    expect(hopeless(threshold('violations', '==', 0), violated, false)).toBe('violations==0');
    expect(hopeless(threshold('violations', '<=', 2), violated, false)).toBeNull();
    expect(hopeless(threshold('acquire.max', '<', 9000), run('a'), false)).toBe('acquire.max<9000');
  });

  it('waits for the last round if more rounds can improve the value', () => {
    for (const one of [
      threshold('acquire.p99', '<', 1),
      threshold('grants', '>', 1e9),
      threshold('extend.p99', '<', 1),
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
      expect(typeof figure === 'string' ? figure.length : figure).toBeGreaterThanOrEqual(0);
    }
  });
});
