/** The seeds of a replay: when they confirm a rise or an overlap, and when more of them run. */
import { afterAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import type { Costs } from '../../contract/index.js';
import { withRunner } from '../../verify/virtual-time/simulate.js';
import { lockFiles } from '../run/lock-files.testing.js';
import { planOf } from '../run/testing.js';
import { comparedVersions, type AgainstPlan } from './against.js';
import { costChanges, costStateOf } from './cost-changes.js';
import { overlapBugs } from './replay-overlaps.js';
import { costsWithReplay, needsMoreSeeds } from './replay.js';

const none: Costs = { values: {}, whyMissing: null, commands: [], retry: null, waiterCommands: null, leaks: [] };
const waits = (meansMs: number[], failed = meansMs.map(() => 0)): Costs => ({
  ...none,
  values: { 'replay.failed': failed, 'replay.wait.mean': meansMs.map((ms) => 1000 * ms) },
});
const overlapping = (counts: number[], outlastsLease = false): Costs => ({
  ...none,
  exclusion: counts.map((overlaps) => ({ overlaps, outlastsLease })),
});
const statesOf = (before: Costs, now: Costs) => costChanges(before, now, []).slice(-2).map(costStateOf);

describe('a rise', () => {
  const main = waits([55, 61, 67]);

  it.each([
    ['below the limit', waits([60, 70, 80]), ['same', 'same'], false],
    ['far beyond the spread', waits([150, 160, 170]), ['same', 'worse'], false],
    ['of all three seeds, but within their spread', waits([72, 88, 104]), ['same', 'inconclusive'], true],
    ['by half, in seeds that happen to agree', waits([90, 91, 92]), ['same', 'inconclusive'], true],
    ['of the same few failures', waits([55, 61, 67], [0.017, 0.017, 0.017]), ['inconclusive', 'same'], true],
    ['of many failures', waits([55, 61, 67], [0.03, 0.03, 0.03]), ['worse', 'same'], false],
    ['that is clear, alongside an unclear one', waits([150, 160, 170], [0, 0, 0.05]), ['inconclusive', 'worse'], false],
  ])('%s', (_, now, states, needsMore) => {
    expect([statesOf(main, now), needsMoreSeeds(main, now, [])]).toEqual([states, needsMore]);
  });

  it('of a quarter fails if eight seeds agree', () => {
    const [before, now] = [40, 50].map((ms) => waits(Array.from({ length: 8 }, () => ms)));
    expect(statesOf(before, now)).toEqual(['same', 'worse']);
  });

  it('needs no more seeds if it is accepted, or is a fall', () => {
    const unclear = waits([72, 88, 104]);
    expect([needsMoreSeeds(main, unclear, ['replay.wait.mean']), needsMoreSeeds(unclear, main, [])]).toEqual([
      false,
      false,
    ]);
  });

  it('needs more seeds if fewer failures may excuse it', () => {
    const slower = waits([150, 160, 170]);
    const needsMore = (failed: number[]): boolean => needsMoreSeeds(waits([55, 61, 67], failed), slower, []);
    expect([needsMore([0.01, 0.02, 0.06]), needsMore([0.5, 0.5, 0.5])]).toEqual([true, false]);
  });

  it('fails at most 1 of 100 equal versions, whose waits vary by half', () => {
    const random = seededRandom(1);
    const seeds = (): Costs => waits(Array.from({ length: 3 }, () => 50 + 100 * random()));
    const failures = Array.from({ length: 2000 }, () => statesOf(seeds(), seeds())[1]).filter((one) => one === 'worse');
    expect(failures.length).toBeLessThanOrEqual(20);
  });
});

describe('overlaps', () => {
  const clean = overlapping([0, 0, 0]);

  it.each([
    ['in no seed', clean, overlapping([0, 0, 0], true), 0, false],
    ['in one seed', clean, overlapping([0, 9, 0], true), 0, true],
    ['in two seeds, with a short lease', clean, overlapping([1, 1, 0], true), 1, false],
    ['in four seeds, with a long lease', clean, overlapping([1, 1, 1, 1, 0]), 0, true],
    ['in five seeds, with a long lease', clean, overlapping([1, 1, 1, 1, 1]), 1, false],
    ['that main has too', overlapping([0, 0, 1]), overlapping([9, 9, 9], true), 0, false],
    ['that main has avoided by luck', overlapping([0, 0, 0], true), overlapping([9, 9, 9], true), 0, false],
    ['without a replay of main', none, overlapping([9, 9, 9], true), 0, false],
  ])('%s', (_, before, now, bugs, needsMore) => {
    expect([overlapBugs(before, now, []).length, needsMoreSeeds(before, now, [])]).toEqual([bugs, needsMore]);
  });

  it('can be accepted', () => {
    const sides = [clean, overlapping([9, 9, 9], true), ['replay-overlap']] as const;
    expect([overlapBugs(...sides), needsMoreSeeds(...sides)]).toEqual([[], false]);
  });

  it('have the lease as their cause only if a job has outlasted it', () => {
    const causeOf = (isShort: boolean) =>
      overlapBugs(clean, overlapping([1, 1, 1, 1, 1], isShort), [])[0].explanation?.cause;
    expect([causeOf(true), causeOf(false)]).toEqual([expect.stringContaining('longest'), undefined]);
  });

  it('keep shorter waits from counting as improved, but not longer ones from failing', () => {
    const [short, long] = [waits([10, 10, 10]), waits([90, 90, 90])];
    const { exclusion = [] } = overlapping([0, 1, 0]);
    expect(statesOf(long, short)[1]).toBe('better');
    expect(statesOf(long, { ...short, exclusion })[1]).toBe('same');
    expect(statesOf(waits([10, 10, 10], [0.5, 0.5, 0.5]), { ...long, exclusion })).toEqual(['better', 'worse']);
  });
});

describe('on the simulated clock', () => {
  const files = lockFiles();
  afterAll(files.remove);
  const { signal } = new AbortController();
  /** If LEASE is a number, it replaces the TTL. The lock waits DELAY ms before each acquire. */
  const file = files.file(
    'lock.mjs',
    `import Redis from 'ioredis';
    import { setTimeout as sleep } from 'node:timers/promises';
    const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
    const { LEASE, EXTENDS, DELAY } = process.env;
    const ifOwner = (call) => "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(" + call + ")";
    export async function acquire(key, ttlMs) {
      const token = crypto.randomUUID();
      await sleep(Number(DELAY));
      return (await redis.set(key, token, 'PX', Number(LEASE) || ttlMs, 'NX')) && { key, token };
    }
    export const release = ({ key, token }) => redis.eval(ifOwner("'del', KEYS[1]"), 1, key, token);
    export const extend = EXTENDS === 'no' ? undefined : ({ key, token }, ttlMs) =>
      redis.eval(ifOwner("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, Number(LEASE) || ttlMs);`,
  );
  const replayOf = async (rows: string[], before: object, now: object): Promise<Costs[]> => {
    const load = files.file('requests.csv', ['time_ms,key,duration_ms', ...rows].join('\n'));
    const plan = await planOf({ strategy: file, env: ['REDIS_URL'], load });
    const usual = { LEASE: 'ttl', EXTENDS: 'no', DELAY: '0' };
    const locks = [now, before].map((own) => ({
      strategy: { ...plan.strategies[0], envValues: { ...usual, ...own } },
    }));
    return (await costsWithReplay(plan, locks, signal)).toReversed();
  };
  const each = (overlaps: number, outlastsLease: boolean) => ({
    exclusion: overlapping([overlaps, overlaps, overlaps], outlastsLease).exclusion,
  });

  it('finds the overlap of a short lease, which is a new bug, and calls `extend`', { timeout: 120_000 }, async () => {
    // Only the second request for `a` arrives after a lease of 1 s has expired, and while its job runs.
    const rows = ['1,a,3000', '100,b,20', '2000,a,20', '4000,a,20'];
    const [before, now] = await replayOf(rows, { LEASE: '1000', EXTENDS: 'yes' }, { LEASE: '1000' });
    expect([before, now]).toMatchObject([each(0, false), each(1, true)]);
    const [old, current] = [before, now].map((costs) => ({ costs, findings: [], untested: [], strategy: {} }));
    type Tested = Parameters<typeof comparedVersions>[1];
    const newBugs = async (accepted: string[]) => {
      const against = { accepted, thresholds: [] } as unknown as AgainstPlan;
      const exact = await comparedVersions(
        old as unknown as Tested,
        current as unknown as Tested,
        null,
        against,
        signal,
      );
      return exact.newMistakes;
    };
    expect(await newBugs([])).toMatchObject([
      { name: 'replay-overlap', explanation: { observed: expect.stringContaining('3 times in 3 of 3 seeds') } },
    ]);
    expect(await newBugs(['replay-overlap'])).toEqual([]);
  });

  it('adds seeds until they confirm a rise, and sees a job that outlasts its lease', { timeout: 180_000 }, async () => {
    // With the spread that is always assumed, three seeds cannot confirm a rise of 40 %, but eight can.
    const [before, now] = await replayOf(['1,a,1100', '2000,a,20'], { LEASE: '1000', DELAY: '10' }, { DELAY: '14' });
    expect([before, now].map(({ values }) => values['replay.wait.mean']?.length)).toEqual([8, 8]);
    expect(new Set(now.values['replay.wait.mean']).size).toBeGreaterThan(4);
    expect(costChanges(before, now, []).find(({ name }) => name === 'replay.wait.mean')?.verdict).toBe('worse');
    expect([before, now].map(({ exclusion }) => exclusion?.[0])).toEqual([
      { overlaps: 0, outlastsLease: true },
      { overlaps: 0, outlastsLease: false },
    ]);
  });

  it('loads a lock that connects lazily again for each seed', { timeout: 120_000 }, async () => {
    const lazy = files.file(
      'lazy.mjs',
      `import Redis from 'ioredis';
      let redis;
      let jobs = 0;
      export async function acquire(key, ttlMs) {
        redis ??= new Redis(process.env.REDIS_URL, { lazyConnect: true });
        // One measurement has 13 jobs, so only a module that is used again sends this command.
        if ((jobs += 1) > 13) await redis.ping();
        return (await redis.set(key, 'held', 'PX', ttlMs, 'NX')) && key;
      }
      export const release = (key) => redis.del(key);`,
    );
    const [strategy] = (await planOf({ strategy: lazy, env: ['REDIS_URL'] })).strategies;
    const costs = await withRunner({ strategy, signal }, (runner) => runner.costs('uncontended'));
    expect(new Set(costs.values['cost.commands'])).toEqual(new Set([2]));
  });
});
