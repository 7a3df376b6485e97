/** Holds the verdicts on capacity against a model of a polling lock, whose true capacity a long run shows. */
import { describe, expect, it } from 'vitest';
import { parseHold } from '../../rules/hold.js';
import { median } from '../../base/statistics.js';
import { defaultRetry, usualBackoff, type Hold, type RunResult } from '../../contract/index.js';
import { lostShare, standingQueueOf } from './capacity.js';
import { modelledRun, type PollingLock } from './polling-lock.testing.js';
import { capacityOfRamp } from './ramp-capacity.js';
import { invalidity, overloadOfRun, rateReached } from './run-validity.js';

const even: PollingLock = { shape: 'rate', clients: 8, keys: 1, holdMs: 10, handOverMs: 1.1, retry: usualBackoff };
const random: PollingLock = { ...even, shape: 'random' };
const crowded: PollingLock = { ...even, clients: 200 };
const longJobs = parseHold('p50=30ms,p99=800ms') as Hold;
const uneven: PollingLock = {
  shape: 'random',
  clients: 50,
  keys: 100_000,
  ...longJobs,
  handOverMs: 2,
  retry: usualBackoff,
};

const seeds = Array.from({ length: 20 }, (_, at) => at + 1);
const runsAt = (lock: PollingLock, rateHz: number): readonly RunResult[] =>
  seeds.map((seed) => modelledRun(lock, { rateHz, durationMs: 10_000, seed }));

function lostInLongRun(lock: PollingLock, rateHz: number): number {
  return lostShare([modelledRun(lock, { rateHz, durationMs: 300_000, seed: 1 }).requests]);
}

describe.each([
  ['an even load', even, 86],
  ['random arrivals', random, 86],
  ['many clients', crowded, 77],
  ['an even load and polling', { ...even, retry: defaultRetry }, 88],
  ['random arrivals and polling', { ...random, retry: defaultRetry }, 88],
  ['many polling clients', { ...crowded, retry: defaultRetry }, 88],
])('with %s', (_, lock, capacityHz) => {
  it('a long run shows the true capacity', () => {
    expect(lostInLongRun(lock, 0.95 * capacityHz)).toBeLessThan(0.01);
    expect(lostInLongRun(lock, 1.05 * capacityHz)).toBeGreaterThan(0.01);
  });

  it('a standing queue below the capacity is no overload', () => {
    const runs = runsAt(lock, 0.85 * capacityHz);
    expect(runs.map(overloadOfRun)).toEqual(seeds.map(() => null));
    expect(runs.flatMap(invalidity)).toEqual([]);
  });

  it('no run sustains a rate that is 15 % above the capacity', () => {
    expect(runsAt(lock, 1.15 * capacityHz).map(overloadOfRun)).not.toContain(null);
  });

  it('each ramp promises a rate close to the capacity', () => {
    for (const seed of seeds.slice(0, 8)) {
      const promisedHz = capacityOfRamp(modelledRun(lock, { rateHz: 25, rampToHz: 250, durationMs: 60_000, seed }))?.hz;
      expect(promisedHz, `seed ${seed}`).toBeLessThan(capacityHz / 0.9);
      expect(promisedHz, `seed ${seed}`).toBeGreaterThan(capacityHz / 1.2);
    }
  });
});

describe('a ramp with rare long jobs', () => {
  const promisesOf = (lock: PollingLock): number[] =>
    seeds.map((seed) => {
      return capacityOfRamp(modelledRun(lock, { rateHz: 40, rampToHz: 400, durationMs: 60_000, seed }))?.hz ?? NaN;
    });

  it('usually counts its reserve from the limit of the hottest key, and never exceeds it', () => {
    expect(lostInLongRun(uneven, 140)).toBeLessThan(0.01);
    const promises = promisesOf(uneven);
    expect(Math.max(...promises)).toBeCloseTo(0.85 * 161, 0);
    expect(promises.filter((hz) => hz > 161 / 1.2).length).toBeGreaterThanOrEqual(16);
  });

  it('promises less if requests give up long before that limit', () => {
    const impatient = { ...uneven, waitMs: 500 };
    expect(lostInLongRun(impatient, 90)).toBeGreaterThan(0.01);
    expect(median(promisesOf(impatient))).toBeLessThan(90);
  });
});

describe('the standing queue', () => {
  const polled = modelledRun(even, { rateHz: 80, durationMs: 20_000, seed: 1 });
  const withoutRetries = { tries: polled.attempts, commandsPerGrant: 2 };

  it.each<[string, Partial<RunResult>, number]>([
    ['is the rate times the longest retry delay', {}, 40],
    ['follows the retry delay', { retry: { ...polled.retry, maxMs: 750 } }, 60],
    ['allows for random arrivals, however short that delay is', { retry: defaultRetry }, 40],
    ['belongs to the hottest key', { keys: 10, keyChoice: 'uniform' }, 4],
    ['is at most 5 % of a short run', { attempts: 200 }, 10],
    ['is seen in the commands of a lock file', { ...withoutRetries, commandsPerGrant: 2.5 }, 40],
    ['is 0 without retries', withoutRetries, 0],
    ['is 0 for a fair lock', { claims: { ...polled.claims, fifo: true } }, 0],
  ])('%s', (_, changes, expected) => {
    expect(standingQueueOf({ ...polled, ...changes })).toBe(expected);
  });

  it('ignores only as many late starts as it holds', () => {
    const withLate = (count: number): RunResult => ({
      ...polled,
      load: { ...polled.load, achievedHz: 80 - count / 20 },
    });
    expect([39, 41].map(withLate).map(rateReached)).toEqual([true, false]);
  });

  it('ignores open requests, but none that gave up', () => {
    expect(lostShare([{ asked: 100, succeeded: 90, gaveUp: 3, failed: 0, open: 7 }], 5)).toBe(0.05);
    expect(lostShare([{ asked: 100, succeeded: 97, gaveUp: 3, failed: 0, open: 0 }], 5)).toBe(0.03);
  });
});
