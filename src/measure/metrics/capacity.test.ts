/** Feeds the request log from a model of one queue, whose capacity and waiting times are known. */
import { describe, expect, it } from 'vitest';
import { evenArrivals, randomArrivals } from '../../rules/arrivals.js';
import { wantedHz } from '../../rules/ramp.js';
import { seededRandom } from '../../base/random.js';
import type { SeriesPoint } from '../../contract/index.js';
import { run } from '../../reports/benchmark/testing.js';
import { callChooser, sharesOf } from '../../apps/load/mix.js';
import { outcomeIndex, RequestLog } from '../record/request-log.js';
import { seriesOfCall } from '../record/request-series.js';
import { backlogGrows, highestCarried, keyLimitHz, overloadOf } from './capacity.js';
import { capacityOfRamp, rampCapacity } from './ramp-capacity.js';

interface Model {
  readonly rateHz: number;
  readonly rampToHz?: number;
  readonly durationMs: number;
  /** If set, requests arrive at random. */
  readonly seed?: number;
}

/** Returns a function that gives the end of each request at one server that takes them in order. */
function queueOf(serviceMs: number): (ms: number) => number {
  let freeMs = -Infinity;
  return (ms) => (freeMs = Math.max(freeMs, ms) + serviceMs);
}

function seriesOf(model: Model, endOf: (ms: number) => number): readonly SeriesPoint[] {
  const { rateHz, durationMs, seed } = model;
  const log = new RequestLog(1000, Float64Array.of(0, 1e6 * durationMs));
  const spec = {
    rateHz,
    thinkMs: 0,
    workers: 1,
    workerIndex: 0,
    startMs: -1000,
    random: seededRandom(seed ?? 0, 'arrivals'),
  };
  const arrivals = (seed === undefined ? evenArrivals : randomArrivals)({
    ...spec,
    rampHz: (ms) => wantedHz(model, ms, ms)!,
  });
  const stopMs = durationMs + 8000;
  for (const ms of arrivals.missed(durationMs)) {
    const endMs = endOf(ms);
    log.add(
      0,
      1e6 * ms,
      1e6 * Math.min(endMs, stopMs),
      endMs > stopMs ? outcomeIndex.open : outcomeIndex.succeeded,
      ms >= 0,
    );
  }
  const points = Array.from(
    { length: durationMs / 1000 },
    (_, at) => ({ tMs: 1000 * (at + 1), wantedHz: wantedHz(model, 1000 * at, 1000 * (at + 1)) }) as SeriesPoint,
  );
  return seriesOfCall(points, log.list(), 1000, 1);
}

const seeds = Array.from({ length: 100 }, (_, at) => at + 1);

it('a freeze shows at the planned start of its requests, and none of them is lost', () => {
  const series = seriesOf({ rateHz: 200, durationMs: 10_000 }, (ms) => (ms >= 4000 && ms < 6000 ? 6000 : ms + 1));
  expect(series.map(({ planned }) => planned!.asked)).toEqual(Array(10).fill(200));
  expect(series.slice(3, 7).map(({ grants, planned }) => [grants, planned!.backlog])).toEqual([
    [200, 0],
    [0, 200],
    [0, 400],
    [600, 0],
  ]);
  for (const [at, ms] of [1, 1900, 900, 1].entries())
    expect(Math.abs(series[3 + at]!.p90Us! / 1000 / ms - 1)).toBeLessThan(0.01);
  // No second has the 1,000 samples of a p99, so five of them share one.
  expect(new Set(series.map(({ p99Us }) => Math.round(p99Us! / 50_000)))).toEqual(new Set([39, 19]));
});

describe('the backlog', () => {
  it.each([
    ['grows at 1.4 times a low capacity', 7, queueOf(200), true],
    ['grows at 1.1 times the capacity', 110, queueOf(10), true],
    ['grows if nothing ends', 10, () => Infinity, true],
    ['does not grow at 0.99 times the capacity', 99, queueOf(10), false],
    ['does not grow with long calls', 50, (ms: number) => ms + 7000, false],
  ])('%s', (_, rateHz, endOf, grows) => {
    expect(backlogGrows(seriesOf({ rateHz, durationMs: 12_000 }, endOf))).toBe(grows);
  });

  it.each([
    [90, 10, 0],
    [3, 200, 0],
    [150, 10, 100],
  ])('of %i random arrivals per second at jobs of %i ms grows in %i of 100 runs', (rateHz, ms, count) => {
    expect(
      seeds.filter((seed) => backlogGrows(seriesOf({ rateHz, durationMs: 10_000, seed }, queueOf(ms)))),
    ).toHaveLength(count);
  });
});

describe('a ramp', () => {
  it.each([5, 50, 500])('finds a capacity of %i per second', (hz) => {
    for (const durationMs of [20_000, 60_000])
      for (const seed of [0, 1, 2, 3]) {
        const model = { rateHz: hz / 5, rampToHz: 3 * hz, durationMs, ...(seed > 0 && { seed }) };
        const found = rampCapacity(seriesOf(model, queueOf(1000 / hz)), Infinity)!.hz!;
        expect(0.9 * found, JSON.stringify(model)).toBeLessThan(hz);
        expect(found, JSON.stringify(model)).toBeGreaterThan(0.6 * hz);
      }
  });

  it('finds no limit below the capacity, or with long calls that never wait', () => {
    const found = seeds
      .slice(0, 25)
      .flatMap((seed) =>
        [queueOf(5), (ms: number) => ms + 2000].map((endOf) =>
          rampCapacity(seriesOf({ rateHz: 10, rampToHz: 150, durationMs: 60_000, seed }, endOf), Infinity),
        ),
      );
    expect(found.filter((one) => one !== null)).toEqual([]);
  });

  it('keeps a reserve if the load is uneven', () => {
    const series = seriesOf({ rateHz: 10, rampToHz: 100, durationMs: 60_000 }, queueOf(20));
    const even = run('single', { series, holdMs: 0 });
    const uneven = capacityOfRamp({ ...even, load: { ...even.load, shape: 'random' } })!;
    expect(uneven.hz).toBeCloseTo(0.85 * 50, 0);
    expect(capacityOfRamp(even)?.hz).toBeGreaterThan(0.95 * 50);
  });

  it('counts the reserve from the limit of the hottest key, if nothing else has ended the ramp', () => {
    const series = seriesOf({ rateHz: 10, rampToHz: 100, durationMs: 60_000 }, queueOf(1));
    const even = run('single', { series, keys: 1, holdMs: 20 });
    expect(capacityOfRamp({ ...even, load: { ...even.load, shape: 'random' } })?.hz).toBeCloseTo(0.85 * 50);
  });

  it('promises no more than the hottest key allows', () => {
    const limitHz = keyLimitHz({ keys: 50, keyChoice: 'hot', holdMs: 20 });
    const found = rampCapacity(seriesOf({ rateHz: 10, rampToHz: 100, durationMs: 60_000 }, queueOf(1)), limitHz)!;
    expect(limitHz).toBeCloseTo(50 / 0.902);
    expect([found.why, found.hz! < limitHz, found.hz! > 0.95 * limitHz]).toEqual(['key', true, true]);
  });
});

it('a rate is sustained only within all three limits', async () => {
  expect([
    overloadOf(9, 10, true, 0.01),
    overloadOf(10, 10, true, 0),
    overloadOf(9, 10, false, 0),
    overloadOf(9, 10, true, 0.02),
  ]).toEqual([null, 'key', 'backlog', 'lost']);
  expect(await highestCarried(100, 50, (hz) => Promise.resolve(hz < 80))).toBeCloseTo(72.25);
  expect(await highestCarried(100, 50, () => Promise.resolve(false))).toBe(50);
});

it.each([true, false])('a mix follows its weights (even: %s)', (isEven) => {
  const call = (): void => {};
  const next = callChooser(
    sharesOf({ calls: { a: call, b: call, c: call }, weights: { a: 9, c: 0 } }),
    isEven,
    seededRandom(1, 'calls'),
  );
  const chosen = Array.from({ length: isEven ? 200 : 50_000 }, next);
  expect([0, 1, 2].map((at) => Math.round((50 * chosen.filter((one) => one === at).length) / chosen.length))).toEqual([
    45, 5, 0,
  ]);
});
