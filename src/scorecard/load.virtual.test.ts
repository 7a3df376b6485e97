// @module-tag long
/** Holds loads in virtual time against formulas. */
import { expect, it } from 'vitest';
import { randomArrivals } from '../rules/arrivals.js';
import { seededRandom } from '../base/random.js';
import type { Load, LoadFigures } from '../contract/index.js';
import { VirtualRunner } from '../verify/virtual-time/virtual-runner.js';
import { openCatalogue } from '../plan/catalogue.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { tryLoad, type LoadOptions } from './load.js';

const catalogue = await openCatalogue({ strategy: 'single,single-fair' });
const resolve = (options: RawOptions) => resolvePlan(options, catalogue, 1);
const { signal } = new AbortController();
const queue = { clients: 25, keys: 1, holdMs: 50, shape: 'random', latencyMs: [] } as const;

/** Returns the mean wait in ms at an ideal queue, for the arrivals of a simulation (Lindley's recursion). */
function idealWaitMs(rateHz: number, jobs: number): number {
  const arrivals = randomArrivals({
    rateHz,
    thinkMs: 0,
    workers: 1,
    workerIndex: 0,
    startMs: 0,
    random: seededRandom(1, 'arrivals'),
  });
  let [freeMs, sumMs] = [0, 0];
  for (let job = 0; job < jobs; job += 1) {
    const ms = arrivals.nextMs(0);
    sumMs += Math.max(0, freeMs - ms);
    freeMs = Math.max(freeMs, ms) + queue.holdMs;
  }
  return sumMs / jobs;
}

// The formula needs a million jobs. So the ideal queue is held against it, and the lock against the ideal queue.
it('the mean wait at a fair lock follows the Pollaczek-Khinchine formula', async () => {
  const runner = await VirtualRunner.open({ strategy: resolve({ strategy: 'single-fair' }).strategies[0], signal });
  try {
    for (const share of [0.3, 0.6, 0.8]) {
      const trial = { load: { ...queue, rateHz: 20 * share }, jobs: 150, ttlMs: 10_000, retryMs: 50 };
      const { meanWaitUs } = (await runner.load(trial)) as LoadFigures;
      expect(idealWaitMs(20 * share, 1e6) / ((50 * share) / (2 * (1 - share)))).toBeCloseTo(1, 1);
      expect(meanWaitUs! / 1000 / idealWaitMs(20 * share, 150)).toBeCloseTo(1, 1);
    }
  } finally {
    await runner.close();
  }
});

it('the scorecard promises no more than the hottest key allows', async () => {
  // The first of 1,000 keys gets 12.9 % of the jobs.
  const load: Load = { ...queue, clients: 100, keys: 1000, keyChoice: 'zipf', rateHz: 50 };
  const { carries, mostHz } = await tryLoad('single', { load, resolve, signal } as LoadOptions);
  expect([carries, mostHz! > 100, mostHz! < 20 / 0.129]).toEqual([true, true, true]);
});

it('the scorecard allows 1 ms for what a real job takes longer', async () => {
  const load: Load = { clients: 8, keys: 1, holdMs: 10, rateHz: 95, latencyMs: [] };
  const { carries, mostHz } = await tryLoad('single', { load, resolve, signal } as LoadOptions);
  expect(carries).toBe(false);
  expect(mostHz).toSatisfy((hz: number) => hz > 1000 / 12 && hz < 1000 / 11);
});
