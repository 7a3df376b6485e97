import { expect, it, vi } from 'vitest';
import type { LoadSpec } from '../../contract/index.js';
import bursts from './load/bursts.js';
import closed from './load/closed.js';
import random from './load/random.js';
import rate from './load/rate.js';
import { seededRandom } from '../../base/random.js';

const spec: LoadSpec = { rateHz: 100, thinkMs: 40, workers: 1, workerIndex: 0, startMs: 1000, random: () => 0.5 };

it.each([
  ['rate', [1000, 1010, 1020], rate],
  ['bursts', [1000, 1000, 1000], bursts],
  // The median gap of a Poisson process is ln 2 times its mean.
  ['random', [1007, 1014, 1021], random],
])('the load "%s" plans requests at %j ms, however late the client is', (name, expectedMs, shape) => {
  const arrivals = shape.arrivals(spec);
  expect(shape).toMatchObject({ name, open: true });
  expect(expectedMs.map(() => Math.round(arrivals.nextMs(5000)))).toEqual(expectedMs);
});

it('the load "closed" has its steady rate from the start, even within the first think time', () => {
  const draw = seededRandom(1);
  const firstMs = Array.from({ length: 20_000 }, () => closed.arrivals({ ...spec, random: draw }).nextMs(0));
  // No client asks twice within 20 ms, and in the steady state each asks once in 40 ms.
  for (const ms of [4, 10, 20]) expect(firstMs.filter((one) => one < ms).length / 20_000).toBeCloseTo(ms / 40, 1.7);
});

it('the load "closed" pauses for 50 to 150 % of the think time after each request, and misses none', () => {
  const draw = vi.fn<() => number>().mockReturnValue(0);
  const arrivals = closed.arrivals({ ...spec, random: draw });
  arrivals.nextMs(0);
  draw.mockReturnValueOnce(0).mockReturnValueOnce(0.5).mockReturnValueOnce(0.975);
  expect(closed).toMatchObject({ name: 'closed', open: false });
  expect([2000, 3000, 4000].map((freeMs) => arrivals.nextMs(freeMs))).toEqual([2020, 3040, 4059]);
  expect(arrivals.missed()).toEqual([]);
});
