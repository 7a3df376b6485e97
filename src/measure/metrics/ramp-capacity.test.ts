import { describe, expect, it } from 'vitest';
import type { PlannedRequests, SeriesPoint } from '../../contract/index.js';
import { point, run, type RunChanges } from '../../reports/benchmark/testing.js';
import { call, callsLoad, hotKey } from './call-figures.testing.js';
import { callCapacities, capacityOfRamp, rampCapacity } from './ramp-capacity.js';

type Changes = Partial<PlannedRequests> & { readonly grants?: number };

/** Returns one point for each second. By default, each request succeeds after 1 ms. */
function pointsOf(
  rates: readonly number[],
  changesAt: (hz: number, at: number) => Changes = () => ({}),
): SeriesPoint[] {
  return rates.map((hz, at) => {
    const { succeeded = hz, grants = succeeded, ...planned } = changesAt(hz, at);
    return point(at + 1, { asked: hz, succeeded, ...planned }, { grants, wantedHz: hz });
  });
}

const rising = (length: number, stepHz = 100): number[] => Array.from({ length }, (_, at) => stepHz * (at + 1));
const rates = rising(8);

/** From 400 requests per second on, the lock grants only `mostHz`, and the other requests wait. */
function queued(mostHz: number, length = 8): SeriesPoint[] {
  let backlog = 0;
  return pointsOf(rising(length), (hz) => {
    if (hz < 400) return {};
    backlog += hz - mostHz;
    return { grants: mostHz, backlog, meanUs: 100_000 };
  });
}
const lossy = pointsOf(rates, (hz) => ({ succeeded: hz < 500 ? hz : 0.9 * hz }));
const earlyLoss = pointsOf(rates, (hz) => ({ succeeded: hz === 300 ? 200 : hz }));

// The limit is the average throughput from the first three points that are overloaded together.
it.each<[string, SeriesPoint[], number, object | null]>([
  ['no overload', pointsOf(rates), 801, null],
  ['no measured time', pointsOf(rates, () => ({ meanUs: null })), 450, null],
  ['a key that allows 450', pointsOf(rates), 450, { at: 4, hz: 400, why: 'key', limitHz: 450 }],
  ['a key that ends the last point', pointsOf(rates), 800, { at: 7, hz: 700, why: 'key', limitHz: 800 }],
  ['a key that ends the first point', pointsOf(rates), 100, { at: 0, hz: null, why: 'key' }],
  ['a queue above 350', queued(350), Infinity, { at: 3, hz: 300, why: 'backlog', limitHz: 2250 / 7 }],
  ['a queue above 320', queued(320), Infinity, { at: 2, hz: 200, why: 'backlog', limitHz: 300 }],
  ['a collapse', queued(0), Infinity, { at: 1, hz: 500 / 7, why: 'backlog', limitHz: 500 / 7 }],
  ['a long collapse', queued(0, 12), Infinity, { at: 1, hz: 50, why: 'backlog', limitHz: 500 / 11 }],
  ['losses from 500 on', lossy, Infinity, { at: 4, hz: 400, why: 'lost', limitHz: 3040 / 6 }],
  ['losses before the limit of the key', earlyLoss, 625, { at: 2, hz: 200, why: 'lost', limitHz: 625 }],
  [
    'losses of exactly 1 %',
    pointsOf(rates, (hz) => ({ succeeded: hz - hz / 100 })),
    450,
    { at: 4, hz: 400, why: 'key', limitHz: 450 },
  ],
])('finds the capacity of a ramp with %s', (_, series, keyLimitHz, expected) => {
  expect(rampCapacity(series, keyLimitHz)).toEqual(expected);
});

describe('a queue is an overload', () => {
  const whyOf = (series: SeriesPoint[]): string | null => rampCapacity(series, Infinity)?.why ?? null;
  /** Three points at one rate. Only the last one differs. */
  const endingWith = (hz: number, meanUs: number, last: Changes): SeriesPoint[] =>
    pointsOf([hz, hz, hz], (_, at) => ({ meanUs, ...(at === 2 && last) }));

  it.each([
    ['3 requests', 10, 1000, 4],
    ['2 % of the requests', 1000, 1000, 61],
    ['four times the root of the 4 requests that are always open', 16, 250_000, 12],
  ])('if it grows by %s', (_, hz, meanUs, least) => {
    const all = [least - 1, least].map((backlog) => endingWith(hz, meanUs, { backlog, meanUs: 2 * meanUs }));
    expect(all.map(whyOf)).toEqual([null, 'backlog']);
  });

  it.each<[Changes, string | null]>([
    [{ meanUs: 300_000 }, null],
    [{ meanUs: 300_001 }, 'backlog'],
    [{ meanUs: null }, null],
    [{ open: 1 }, 'backlog'],
    [{ open: 1, asked: 9, succeeded: 9 }, null],
  ])('only if 30 requests show that they became 20 % slower: %j', (last, why) => {
    expect(whyOf(endingWith(10, 250_000, { backlog: 20, ...last }))).toBe(why);
  });

  const flat = (length: number): number[] => Array<number>(length).fill(1000);

  it('only if it grows', () => expect(whyOf(pointsOf(flat(4), () => ({ backlog: 200, open: 1 })))).toBeNull());

  it('only if its own requests are slow', () => {
    expect(whyOf(pointsOf(flat(4), (_, at) => ({ backlog: 100 * at, meanUs: at === 0 ? 9000 : 1000 })))).toBeNull();
  });

  it.each([
    [2, null],
    [3, 'backlog'],
  ])('compared with the first tenth of 50 points, of which %i are quick', (quick, why) => {
    const series = pointsOf(flat(50), (_, at) => ({ backlog: 100 * at, meanUs: at < quick ? 1000 : 2000 }));
    expect(whyOf(series)).toBe(why);
  });

  it.each([
    [1000, 'lost'],
    [1001, 'backlog'],
  ])('although it ends, if it has reached a third of the requests: %i', (backlog, why) => {
    const changes: Changes[] = [{}, {}, { backlog }, { succeeded: 500, open: 1 }];
    expect(whyOf(pointsOf(flat(4), (_, at) => changes[at]))).toBe(why);
  });
});

describe('the reserve of an uneven load', () => {
  const random = { load: { shape: 'random', targetHz: 100, achievedHz: 100 } };

  it.each<[string, RunChanges, number | null, number?]>([
    ['is 15 % of the limit', { ...random, series: queued(350) }, (0.85 * 2250) / 7, 300],
    ['applies to jobs of different lengths', { holdSpread: [[1, 9]], series: queued(350) }, (0.85 * 2250) / 7, 300],
    ['does not apply to an even load', { series: queued(350) }, 300],
    ['never raises the capacity', { ...random, series: lossy }, 400, 400],
    ['is 15 % of a capacity far below the limit', { ...random, series: earlyLoss, holdMs: 1.6 }, 170, 200],
    ['needs a capacity', { ...random, series: lossy, holdMs: 10 }, null],
  ])('%s', (_, changes, hz, shownHz) => {
    const found = capacityOfRamp(run('a', { holdMs: 0, ...changes }))!;
    expect([found.hz, found.shownHz]).toEqual([hz === null ? null : expect.closeTo(hz), shownHz]);
  });
});

describe('a mix of calls', () => {
  const callOf = (name: string, share: number) => call(name, { share, series: pointsOf(rising(8, 100 * share)) });
  const calls = [callOf('pay', 0.5), callOf('read', 0.25), callOf('list', 0.25), call('old')];
  const keys = [hotKey(225, 0.5, { calls: ['pay'] }), hotKey(62.5, 0.25, { calls: ['list'] })];
  const mix = (...hottestKeys: typeof keys) =>
    run('a', { series: pointsOf(rates), calls: callsLoad({ calls, hottestKeys }) });
  const list = { name: 'list', at: 2, why: 'key', hz: 200 };

  it('gives the capacity of each call as the rate of all calls, the lowest first', () => {
    expect(callCapacities(mix(...keys))).toEqual([list, { name: 'pay', at: 4, why: 'key', hz: 400 }]);
    expect(callCapacities(mix(hotKey(50, 0.5, { calls: ['pay'] })))).toEqual([
      { name: 'pay', at: 0, why: 'key', hz: null },
    ]);
  });

  it('is sustained until its first call is not', () => {
    expect(capacityOfRamp(mix(...keys))).toEqual(list);
    expect(capacityOfRamp(mix(...keys, hotKey(150, 1)))).toEqual({ at: 1, why: 'key', hz: 100, limitHz: 150 });
    expect(capacityOfRamp(mix())).toBeNull();
  });
});
