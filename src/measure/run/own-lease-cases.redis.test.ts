/** Follows the lease and the retries that a test has observed into the rounds, the checks and the scorecard. */
import { afterAll, describe, expect, it } from 'vitest';
import type { LockTest, OwnLease, Plan } from '../../contract/index.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { restorePlan } from '../../plan/stored-plan.js';
import { grantedLeaseOf, leaseMsOf } from '../../rules/own-lease.js';
import { roundPlanOf } from '../../rules/round-plan.js';
import { eventTestsOf } from '../../scorecard/tests.js';
import { simulate } from '../../verify/virtual-time/simulate.js';
import { realEnv } from '../worker/worker-context.js';
import { leasedLock, probed } from './leased-lock.testing.js';
import { flawless, lockFiles, shortLoad } from './lock-files.testing.js';
import { refuseOpenQuestions } from './open-questions.js';
import { withTest } from './own-locks.js';
import { recordedRounds } from './round-spec.js';
import { omit } from '../../base/omit.js';

const files = lockFiles();
afterAll(files.remove);

const { strategy, catalogue, measure } = await leasedLock(files);
const planOf = (options: RawOptions = {}): Plan => resolvePlan({ strategy, ...options }, catalogue, 1);
const fixed = (ms: number): OwnLease[] => [1000, 2000].map((ttlMs) => ({ ttlMs, ms }));
const unknown: OwnLease[] = [{ ttlMs: 1000, ms: 3400, isAtLeast: true }];
const tested = (plan: Plan, leases: readonly OwnLease[]) =>
  withTest(plan.strategies[0], new Map([['leased', { ...flawless, leases }]]));

describe('the lease of an adapter', () => {
  it.each([
    ['ttlMs', undefined],
    ['500', [500, 500]],
    ['2500', [2500, 2500]],
    ['2*ttlMs', [2000, 6000]],
  ])('is observed, and is no bug, if it is %s', async (lease, expected) => {
    const [lock] = planOf({ env: `LEASE=${lease}`, ttl: '3s' }).strategies;
    const { test } = await simulate({ strategy: lock, stories: 0, signal: new AbortController().signal });
    expect(test?.leases?.map(({ ms }) => ms)).toEqual(expected);
    expect(test).toMatchObject({
      database: 1,
      showsLease: true,
      untested: [],
      coverage: { singles: [0, 0], leftOut: expect.not.arrayContaining(['waiter']) },
    });
    expect(test?.findings.filter(({ isMistake }) => isMistake)).toEqual([]);
  });

  it('is polled in the database that the lock selects', () => {
    const lock = withTest(planOf().strategies[0], new Map([['leased', { ...flawless, renews: true, database: 2 }]]));
    expect(realEnv({ strategy: lock, plan: { seed: 1 } } as never).database).toBe(2);
  });

  it('is known for another TTL only if it is fixed', () => {
    const doubled = [1000, 2000].map((ttlMs) => ({ ttlMs, ms: 2 * ttlMs }));
    const all = [fixed(700), doubled, unknown, undefined];
    expect(all.map((leases) => leaseMsOf({ leases }, 2000))).toEqual([700, 4000, 3400, 2000]);
    expect(all.map((leases) => leaseMsOf({ leases }, 8000))).toEqual([700, 8000, 8000, 8000]);
  });

  it.each([
    [{}, 10_000, 26_000],
    [{}, 100_000, 120_000],
    [{}, 300_000, 10_000],
    [{}, 700, 10_000],
    [{ duration: '7s' }, 10_000, 7000],
  ])('extends only a default duration, and within reason: %j with %i ms', (options, ms, durationMs) => {
    const plan = restorePlan(planOf({ fault: 'crash-holder', ...options }), catalogue);
    expect(roundPlanOf(plan, 'chosen', tested(plan, fixed(ms)))).toMatchObject({
      ttlMs: ms,
      givenTtlMs: 2000,
      durationMs,
    });
  });

  it('leaves out the late-release phase if no holder could outlast it', () => {
    const plan = planOf();
    expect([700, 10_000].map((ms) => recordedRounds(plan, tested(plan, fixed(ms))))).toEqual([2, 1]);
  });

  it('leaves it out too if the search has passed that case', () => {
    const plan = planOf();
    const roundsAfter = (test: LockTest): number =>
      recordedRounds(plan, withTest(plan.strategies[0], new Map([[plan.strategies[0].label, test]])));
    const searched: LockTest = omit(flawless, 'isUnsearched');
    const withBug = { ...searched, findings: [{ name: 'late-release', isMistake: true }] } as unknown as LockTest;
    const incomplete: LockTest = { ...searched, untested: ['faults'] };
    expect([searched, flawless, withBug, incomplete].map(roundsAfter)).toEqual([1, 2, 2, 2]);
  });

  it('is in the result, while the lock still gets the TTL', async () => {
    const test: LockTest = { ...flawless, leases: fixed(10_000) };
    const run = await measure('ttlMs===2000&&10000', { keys: '1' }, test);
    expect([run.ttlMs, run.givenTtlMs, run.errorTable.kinds, run.grants > 0]).toEqual([10_000, 2000, [], true]);
  });

  it('extends the tests of the scorecard', () => {
    const resolve = (options: RawOptions): Plan => ({
      ...planOf(options),
      strategies: [tested(planOf(options), fixed(10_000))],
    });
    const tests = eventTestsOf(strategy, { faults: catalogue.faults, resolve, trials: 1 });
    expect(tests.find(({ event }) => event === 'holder crashes')?.command).toContain('--duration 24s');
  });
});

describe("the lease of the run's own grants", () => {
  const quick = (ms: number) => ({ leastMs: ms - 2, mostMs: ms + 1 });

  it.each([
    ['the TTL', [quick(2000), quick(2000)], { ms: 2000 }],
    ['another constant lease', [quick(12_000), { leastMs: 11_200, mostMs: 12_900 }], { ms: 12_000 }],
    ['the TTL behind a slow network', [{ leastMs: 1700, mostMs: 2100 }], { ms: 2000 }],
    ['the tested lease behind a slow network', [{ leastMs: 2600, mostMs: 3050 }], { ms: 3000 }],
    ['a range', [quick(4000), quick(3080), quick(5920)], { ms: 3000, longestMs: 6000 }],
    ['a range from the TTL', [quick(2000), quick(2290)], { ms: 2000, longestMs: 2300 }],
    ['unknown without readings', [], null],
    ['no lease if seconds were taken for ms', [quick(2)], null],
    ['no lease if ms were taken for seconds', [quick(2_000_000)], null],
  ])('is %s', (_, readings, expected) => {
    expect(grantedLeaseOf(readings, 2000, 3000)).toEqual(expected && { ttlMs: 2000, ...expected });
  });

  it('gives a round the shortest lease, and the time for the longest', () => {
    const plan = planOf({ fault: 'crash-holder' });
    const lock = tested(plan, [{ ttlMs: 2000, ms: 3000, longestMs: 6000 }]);
    const round = { ttlMs: 3000, givenTtlMs: 2000, longestLeaseMs: 6000, durationMs: 18_000 };
    expect(roundPlanOf(plan, 'chosen', lock)).toMatchObject(round);
    expect([lock.leaseKey, tested(plan, fixed(3000)).leaseKey]).toEqual([['', ''], undefined]);
  });

  it('replaces the lease of the test cases, and covers each key', async () => {
    const run = await measure("key.endsWith('0')?12000:8000", {}, { ...probed, leases: fixed(3000) });
    expect(run).toMatchObject({ ttlMs: 8000, givenTtlMs: 2000, longestLeaseMs: 12_000 });
    expect(run.lockTest?.leases).toEqual([{ ttlMs: 2000, ms: 8000, longestMs: 12_000 }, fixed(3000)[0]]);
  });

  it('leaves a lock that follows its TTL as it is', async () => {
    const run = await measure('ttlMs', {});
    expect([run.ttlMs, run.givenTtlMs, run.lockTest?.leases]).toEqual([2000, undefined, undefined]);
  });
});

describe('a question', () => {
  const askedBy = (plan: Plan, test: Partial<LockTest>): string | null => {
    try {
      refuseOpenQuestions(plan, plan.strategies[0], { ...flawless, ...test });
      return null;
    } catch (error) {
      return /--\w+/.exec(Object(error).hint)?.[0] ?? String(error);
    }
  };

  it.each([
    [{ threshold: 'failed<1%' }, {}, '--retries'],
    [{ threshold: 'leased:failed<1%' }, {}, '--retries'],
    [{ threshold: 'failed<1%' }, { waitsByItself: true }, null],
    [{ threshold: 'failed<1%', retries: '0' }, {}, null],
    [{ threshold: 'failed<1%', retry: 'fixed:5ms' }, {}, null],
    [{ threshold: 'failed<1%', wait: '0' }, {}, null],
    [{ threshold: 'errors==0' }, {}, null],
    [{ fault: 'crash-holder' }, { leases: unknown }, '--ttl'],
    [{ hold: '4s' }, { leases: unknown }, '--ttl'],
    [{ hold: '3s' }, { leases: unknown }, null],
    [{ fault: 'crash-holder', ttl: '30s' }, { leases: unknown }, null],
    [{ fault: 'crash-holder' }, { leases: fixed(10_000) }, null],
  ] as const)('for %j and %j is about %s', (options, test, option) => {
    expect(askedBy(planOf(options), test)).toBe(option);
  });

  it('is settled by a stored plan, which also keeps the retries of its sweep', () => {
    const plan = planOf({ threshold: 'failed<1%' });
    expect(askedBy(restorePlan(plan, catalogue), {})).toBeNull();
    const [lock] = plan.strategies;
    const swept = { ...plan, strategies: [{ ...lock, retry: { ...lock.retry, isLeftToLock: true } } as const] };
    expect(askedBy(swept, {})).toBeNull();
    expect(tested(restorePlan(swept, catalogue), []).hasOnlyOwnRetries).toBe(true);
  });

  it('stops a benchmark before it measures', async () => {
    await expect(
      files.measurePlan(planOf({ ...shortLoad, env: 'LEASE=ttlMs', threshold: 'failed<1%' })),
    ).rejects.toThrow('makes a single attempt');
  });
});
