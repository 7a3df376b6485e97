/** The seeds of a replay: when they confirm a rise or an overlap, and when more of them run. */
import { afterAll, describe, expect, it, vi } from 'vitest';
import { seededRandom } from '../../base/random.js';
import type { Costs, LoadTrial } from '../../contract/index.js';
import { withRunner } from '../../verify/virtual-time/simulate.js';
import { VirtualRunner } from '../../verify/virtual-time/virtual-runner.js';
import { lockFiles } from '../run/lock-files.testing.js';
import { comparedVersions, type AgainstPlan } from './against.js';
import { costChanges, costStateOf } from './cost-changes.js';
import { overlapBugs } from './replay-overlaps.js';
import { needsMoreSeeds } from './replay.js';
import { replayOf, replayPlanOf, versionOf } from './replayed-lock.testing.js';

const files = lockFiles();
afterAll(files.remove);
const { signal } = new AbortController();
// Only the second request for `a` arrives after a lease of 1 s has expired, and while its job runs.
const plan = await replayPlanOf(files, ['1,a,3000', '100,b,20', '2000,a,20', '4000,a,20']);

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

describe('the rounds of a replay', () => {
  /** Replays versions whose mean waits are given in ms. Returns their costs, and the seeds that each has run. */
  async function replayWith(before: number, now: number) {
    const seeds = new Map<number, number[]>();
    using _runners = vi.spyOn(VirtualRunner, 'open').mockImplementation(async ({ strategy }) => {
      const meanMs = Number(strategy.envValues!['DELAY']);
      const load = async ({ recorded }: LoadTrial) => {
        seeds.getOrInsert(meanMs, []).push(recorded!.seed);
        return { lateShare: 0, meanWaitUs: 1000 * meanMs, waitUs: { p99: 1000 * meanMs }, commandsPerJob: 2 };
      };
      return { load, close: async () => {} } as unknown as VirtualRunner;
    });
    const costs = await replayOf(plan, { DELAY: before }, { DELAY: now });
    return { costs, seeds: [seeds.get(before), seeds.get(now)] };
  }

  it.each([
    ['no rise', 10.1, 3, 'same'],
    ['a rise of 40 %, which three seeds cannot confirm', 14, 8, 'worse'],
    ['a fourfold rise', 40, 3, 'worse'],
  ])('end with the first that decides %s', async (_, meanMs, length, verdict) => {
    const { costs, seeds } = await replayWith(10, meanMs);
    const all = Array.from({ length }, (__, at) => at + 1);
    expect(seeds).toEqual([all, all]);
    expect(costs.map(({ values }) => values['replay.wait.mean']?.length)).toEqual([length, length]);
    expect(costChanges(costs[0], costs[1], []).find(({ name }) => name === 'replay.wait.mean')?.verdict).toBe(verdict);
  });
});

describe('on the simulated clock', () => {
  const each = (overlaps: number, outlastsLease: boolean) => ({
    exclusion: overlapping([overlaps, overlaps, overlaps], outlastsLease).exclusion,
  });

  it('finds the overlap of a short lease, which is a new bug, and calls `extend`', { timeout: 120_000 }, async () => {
    const [before, now] = await replayOf(plan, { LEASE: '1000', EXTENDS: 'yes' }, { LEASE: '1000' });
    expect([before, now]).toMatchObject([each(0, false), each(1, true)]);
    expect(new Set(now.values['replay.wait.mean']).size).toBeGreaterThan(1);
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

  it('sees a job that outlasts its lease, although no request arrives in time to overlap', async () => {
    const strategy = versionOf(plan, { LEASE: '1000' });
    const requests = { atMs: Float64Array.of(1, 2000), keys: Uint32Array.of(0, 0), jobsMs: Float64Array.of(1100, 20) };
    const trial: LoadTrial = {
      load: { clients: 2, rateHz: 0, keys: 1, latencyMs: [], holdMs: 0 },
      jobs: 2,
      ttlMs: plan.ttlMs,
      retryMs: 0,
      recorded: { requests, seed: 1, waitMs: plan.waitMs, retry: strategy.retry },
    };
    const figures = await withRunner({ strategy, signal }, (runner) => runner.load(trial));
    expect(figures).toMatchObject({ exclusion: { overlaps: 0, outlastsLease: true } });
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
    const strategy = { ...plan.strategies[0], name: 'lazy', label: 'lazy', file: lazy };
    const costs = await withRunner({ strategy, signal }, (runner) => runner.costs('uncontended'));
    expect(new Set(costs.values['cost.commands'])).toEqual(new Set([2]));
  });
});
