import { describe, expect, it } from 'vitest';
import type { Costs, LockTest, RunResult } from '../../contract/index.js';
import { because } from '../../verify/checks/shared/verdict.js';
import {
  control,
  failed,
  failing,
  freeKey,
  latency,
  passed,
  round,
  run,
  undecided,
  type RunChanges,
  recordedReplay,
} from '../../reports/benchmark/testing.js';
import { callsLoad, lockFigures } from './call-figures.testing.js';
import { metricNamed, metrics, valueOf, valueOrReason } from './metrics.js';

const valueIn = (name: string, changes: RunChanges): number | string =>
  valueOrReason(metricNamed(name)!, run('a', changes));

describe('the value of a metric', () => {
  const figures: RunChanges = {
    attempts: 200,
    grants: 150,
    unknown: 7,
    errors: { DOWN: 5, RESET: 8 },
    refused: { busy: 20, tooLate: 4, unreachable: 10 },
    commandsPerGrant: 4.5,
    roundTripsPerGrant: 2.5,
    fairness: { jain: 0.75, starved: 6 },
    trials: { count: 20, violated: 9 },
    verdicts: [failed('mutual-exclusion', 11)],
    outages: [{ round: 1, fromMs: 1000, untilMs: 2500.25, hasEnded: true }],
    ...failing(30),
  };

  it.each([
    ['throughput', 3120.4],
    ['handoffs', 2950.2],
    ['attempts', 200],
    ['grants', 150],
    ['unknown', 7],
    ['errors', 13],
    ['refused.busy', 0.1],
    ['refused.tooLate', 0.02],
    ['refused.unreachable', 0.05],
    ['commandsPerGrant', 4.5],
    ['roundTripsPerGrant', 2.5],
    ['jain', 0.75],
    ['starved', 6],
    ['trialsViolated', 9],
    ['violations', 11],
    ['failed', 0.3],
    ['outage', 1_500_250],
    ['wait.p99', 41_200],
    ['service.max', 211_000],
    ['release.p50', 390],
    ['extend.count', 0],
  ])('%s is %d', (name, value) => expect(valueIn(name, figures)).toBe(value));

  it.each([
    ['throughput', 700],
    ['handoffs', 630],
    ['violations', 3],
    ['wait.p50', 8120],
    ['acquire.p50', 55],
    ['acquire.p95', null],
    ['release.p50', undefined],
  ])('%s of a single round is %s', (name, value) => {
    expect(metricNamed(name)!.ofRound?.({ ...round(1, 700, 55), violations: 3 })).toBe(value);
  });

  it('counts the broken trials, even if the checks have not decided', () => {
    const verdicts = [undecided('mutual-exclusion', 'a worker died')];
    expect(valueIn('trialsViolated', { trials: { count: 5, violated: 2 }, verdicts })).toBe(2);
    expect(valueIn('trialsViolated', { trials: { count: 5, violated: 0 } })).toBe(0);
  });

  it('is null in place of a reason', () => {
    const runs = [run('a'), run('a', { fairness: { jain: null, starved: null } })];
    expect(runs.map((one) => valueOf(metricNamed('jain')!, one))).toEqual([0.998, null]);
  });
});

describe('the reason for a missing value', () => {
  const unknownCause = 'the lock threw errors, and an error does not say why an attempt failed. Use the metric errors';
  const ownConnections = 'this lock has its own connections to the servers, and lockbench cannot see their commands';
  const uncounted = (...evidence: RunResult['verdicts'][number]['evidence']): RunChanges => ({
    commandsPerGrant: null,
    verdicts: [passed('accounting'), { ...passed('assumptions'), evidence }],
  });
  const rare = (count: number): RunChanges => ({ waitUs: latency(10, null, 30, count) });

  it.each<[string, RunChanges, string]>([
    ['grants', { freeKey: freeKey() }, 'the run ended before the contended phase'],
    ['handoffs', { handoffHz: null }, 'no acquire finished within the measured time. Use a longer --duration'],
    ['unknown', { unknown: null }, unknownCause],
    ['refused.busy', { refused: { busy: null, tooLate: 0, unreachable: 0 } }, unknownCause],
    ['refused.busy', { attempts: 0 }, 'no client tried to acquire the lock'],
    ['failed', { requests: { asked: 2, succeeded: 0, gaveUp: 0, failed: 0, open: 2 } }, 'no request has finished'],
    ['trialsViolated', {}, 'this metric is only measured with the option --trials, such as --trials 20'],
    ['commandsPerGrant', control(0), 'this strategy uses no servers'],
    ['commandsPerGrant', uncounted(because('too-short')), ownConnections],
    [
      'commandsPerGrant',
      uncounted(because('too-short'), because('records-missing')),
      'the commands of a worker that failed were not counted',
    ],
    ['wait.p95', {}, 'wait.p95 was not recorded'],
    [
      'wait.p99',
      rare(600),
      'wait.p99 needs 1,000 samples, and this run has only 600. Use a --duration that is 2 times as long',
    ],
    [
      'wait.p99',
      { ...rare(600), replay: recordedReplay },
      'wait.p99 needs 1,000 samples, and this run has only 600. Use a recording and a --duration that are 2 times as long',
    ],
    [
      'wait.p99',
      { ...rare(599), operations: 50 },
      'wait.p99 needs 1,000 samples, and this run has only 599. Use --operations 150',
    ],
  ])('of %s, case %#', (name, changes, reason) => expect(valueIn(name, changes)).toBe(reason));

  it('is not given if clients have competed after the free keys', () => {
    expect(valueIn('grants', { freeKey: freeKey(), repeats: [round(1, 5)] })).toBe(31_204);
  });
});

describe('a run with calls', () => {
  const withLocks = (...locks: ReturnType<typeof lockFigures>[]): RunChanges => ({ calls: callsLoad({ locks }) });

  it('has no metric about the requests for a lock', () => {
    const why = 'this metric is only for locks. For calls, use response, throughput, errors or overruns';
    const names = metrics.map(({ name }) => name).filter((name) => valueIn(name, withLocks()) === why);
    expect([...new Set(names.map((name) => name.split('.')[0]))].join(' ')).toBe(
      'handoffs acquire release extend jain starved unknown refused',
    );
  });

  it('takes the violations from the check of the app', () => {
    const verdicts = [failed('check', 1)];
    expect(valueIn('violations', { ...withLocks(), verdicts })).toBe(1);
    expect(valueIn('violations', withLocks())).toBe('no check() of the application test has run');
  });

  it('adds up the overruns if a lock has a TTL', () => {
    const expiring = [2, 5].map((overruns) => lockFigures('order:*', { ttlMs: 100, overruns }));
    const why = 'this run has no calls that use a lock with a TTL that lockbench recognises';
    const runs = [withLocks(...expiring, lockFigures('row')), withLocks(lockFigures('row')), {}];
    expect(runs.map((one) => valueIn('overruns', one))).toEqual([7, why, why]);
  });

  it('takes each hold time from the lock with the highest one', () => {
    const locks = withLocks(lockFigures('a'), lockFigures('b', { holdUs: latency(150, 170, 190) }));
    expect(['hold.p50', 'hold.p99', 'hold.max'].map((name) => valueIn(name, locks))).toEqual([150, 200, 300]);
  });

  it('advises no other hold time for a lock that was never released', () => {
    const locks = withLocks(lockFigures('cart', { holdUs: { ...latency(1, null, 3, 0), max: null } }));
    expect(valueIn('hold.max', locks)).toBe('cart was never released');
  });

  it('has no hold time without a lock, or if one lock has too few samples', () => {
    const locks = withLocks(lockFigures('a'), lockFigures('user:*', { holdUs: latency(1, null, 3, 42) }));
    expect([locks, withLocks(), {}].map((one) => valueIn('hold.p99', one))).toEqual([
      'user:* was released only 42 times. Use a longer run, or hold.max',
      'this run has no calls that use a lock that lockbench recognises',
      'this run has no calls that use a lock that lockbench recognises',
    ]);
  });
});

describe('the figures of a lock file', () => {
  const costs: Costs = {
    values: { 'cost.commands': [2, 3, 5] },
    whyMissing: 'the lock hangs',
    commands: [],
    retry: null,
    waiterCommands: null,
    leaks: [],
  };
  const growth: LockTest['growth'] = {
    figures: [
      { name: 'growth.names.keys', small: 1, large: 2000, grows: true },
      { name: 'growth.keys.commands', small: 4, large: 90, grows: true },
    ],
    missing: { 'growth.names.heap': 'the heap is hidden' },
  };
  const notVirtual = 'costs are counted only for an adapter that can run on the simulated clock';
  const test = { ttlMs: 1000, findings: [], untested: [], renews: false, costs } as unknown as LockTest;

  it.each([
    ['cost.commands', 3.333],
    ['cost.bytes', 'this cost could not be counted, because the lock hangs'],
    ['growth.keys.commands', 90],
    ['growth.names.heap', 'this metric could not be counted, because the heap is hidden'],
    ['growth.waiters.idle', 'this metric could not be counted, because its condition does not apply to this lock'],
  ])('give %s as %j', (name, value) => {
    expect(valueIn(name, { lockTest: { ...test, growth } })).toBe(value);
    expect(valueIn(name, {})).toBe(notVirtual);
  });

  it('have no growth if only the costs were counted', () => {
    expect(valueIn('growth.keys.commands', { lockTest: test })).toBe(notVirtual);
  });
});
