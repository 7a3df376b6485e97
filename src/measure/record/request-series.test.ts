import { describe, expect, it } from 'vitest';
import { fault, series } from '../../reports/benchmark/testing.js';
import { logOf, type WrittenSlots } from '../run/outages/slots.testing.js';
import { outcomeIndex, RequestLog, type LoggedRequests, type Slot } from './request-log.js';
import { quantilesOf, seriesOfCall, slotsByPoint, withMedians, withQuantiles, withRequests } from './request-series.js';

/** The buckets of a slot are about 1 % wide. */
const nearMs = (ms: number | null): unknown =>
  ms && expect.toSatisfy((us: number) => Math.abs(us / 1000 / ms - 1) < 0.01);

/** Each slot has 500 ms, and the measurement has 1,500 ms. */
function logged(...requests: [fromMs: number, untilMs: number, keyof typeof outcomeIndex][]): LoggedRequests {
  const log = new RequestLog(500, Float64Array.of(0, 1500e6));
  for (const [fromMs, untilMs, outcome] of requests)
    log.add(0, fromMs * 1e6, untilMs * 1e6, outcomeIndex[outcome], true);
  return log.list()[0];
}

it('gives each slot to the point that contains its middle, and the remaining slots to the last point', () => {
  const log = logOf(Object.fromEntries([1, 2, 3, 4, 5].map((succeeded, at) => [at, { succeeded }])));
  const points = [151, 250, 400].map((tMs) => ({ ...series([0])[0], tMs }));
  const grants = slotsByPoint(points, [log], 100).map((slots) => slots.map((slot) => slot.grants));
  expect(grants).toEqual([[1, 2], [], [3, 4, 5]]);
  expect(slotsByPoint([], [log], 100)).toEqual([]);
});

describe('the quantiles of the points', () => {
  const slot = (succeeded: number, ms: number): Slot => logOf({ 0: { succeeded, ms } }).slots[0];

  it.each<[string, Slot[][], (number | null)[]]>([
    ['need 20 samples for a median', [[slot(10, 1)], [slot(9, 2)]], [null, null]],
    ['are their own with enough samples', [[slot(20, 1)], [slot(20, 2)], [slot(20, 3)]], [1, 2, 3]],
    ['are shared with the next point', [[slot(9, 1)], [slot(11, 2)], [slot(9, 3)], [slot(11, 4)]], [2, 2, 4, 4]],
    ['are shared with the last group at the end', [[slot(20, 1)], [slot(20, 3), slot(1, 2)], [slot(19, 2)]], [1, 2, 2]],
    ['sort the samples of all workers', [[slot(10, 9), slot(4, 1), slot(6, 5)]], [5]],
    ['do not count added requests as samples', [[slot(19, 1), { ...slot(50, 7), isAdded: true }]], [null]],
    ['include the added requests', [[slot(20, 1), { ...slot(50, 7), isAdded: true }]], [7]],
  ])('%s', (_, points, mediansMs) => expect(quantilesOf(points, 0.5)).toEqual(mediansMs.map(nearMs)));

  it('never exceed the exact maximum', () => {
    expect(quantilesOf([[slot(20, 1.048_576)]], 0.5)).toEqual([1048.576]);
    expect(quantilesOf([[slot(1, 1.06), slot(1, 0.5)]], 1)).toEqual([1060]);
  });

  it('are the p50, p90 and p99', () => {
    const logs = [
      [500, 1],
      [400, 2],
      [90, 3],
      [10, 4],
    ].map(([succeeded, ms]) => logOf({ 0: { succeeded, ms } }));
    const [point] = series([7]);
    expect(withQuantiles([point], logs, 500)).toEqual([
      { ...point, p50Us: nearMs(1), p90Us: nearMs(2), p99Us: nearMs(3) },
    ]);
  });
});

describe('the requests of a point', () => {
  const logs = [
    logged([100, 102, 'succeeded'], [200, 600, 'gaveUp'], [300, 1100, 'failed'], [400, 1200, 'failed']),
    logged([0, 10, 'succeeded'], [20, 28, 'succeeded'], [1000, 1600, 'open']),
  ];
  const none = { asked: 0, succeeded: 0, gaveUp: 0, failed: 0, open: 0 };

  it('are counted where they began, and their failures also where they ended', () => {
    const points = withRequests(series([0, 0, 0]), logs, 500);
    expect(points.map(({ planned }) => planned)).toEqual([
      {
        asked: 6,
        succeeded: 3,
        gaveUp: 1,
        failed: 2,
        open: 0,
        minUs: 2000,
        meanUs: 336_667,
        maxUs: 800_000,
        backlog: 3,
      },
      { ...none, minUs: null, meanUs: null, maxUs: null, backlog: 2 },
      { ...none, asked: 1, open: 1, minUs: 600_000, meanUs: 600_000, maxUs: 600_000, backlog: 1 },
    ]);
    expect(points.map(({ failed, ended }) => [failed, ended])).toEqual([
      [3, { gaveUp: 0, failed: 0 }],
      [0, { gaveUp: 1, failed: 0 }],
      [0, { gaveUp: 0, failed: 2 }],
    ]);
  });

  it('of one call have its own grants, errors and share of the rate', () => {
    const [first, ...others] = series([70, 80, 90]);
    const points = seriesOfCall([{ ...first, wantedHz: 200 }, ...others], logs, 500, 0.25);
    expect(points.map(({ grants, errors, wantedHz }) => [grants, errors, wantedHz])).toEqual([
      [3, 2, 50],
      [0, 0, undefined],
      [0, 0, undefined],
    ]);
  });
});

describe('the requests around a fault', () => {
  const slots: WrittenSlots = {
    0: { succeeded: 20, ms: 1 },
    1: { succeeded: 10, gaveUp: 5, ms: 30 },
    2: { succeeded: 15, failed: 10, ms: 50 },
    3: { succeeded: 45, failed: 5, ms: 4 },
  };
  const figuresOf = (startedMs: number | null, healedMs: number | null, logs = [logOf(slots)]) =>
    withMedians(fault({ startedMs, healedMs }), logs, 500);

  it('count as during it if the fault touches their slot', () => {
    expect(figuresOf(999, 1000)).toMatchObject({
      name: 'cut',
      medianUs: { before: nearMs(1), during: nearMs(50), after: nearMs(4) },
      failedShare: { before: 0, during: 15 / 40, after: 0.1 },
    });
  });

  it('have no time after a fault that never ends', () => {
    const { medianUs, failedShare, openShare } = figuresOf(1000, null);
    expect(failedShare).toEqual({ before: 5 / 35, during: 15 / 75, after: null });
    expect([medianUs?.after, openShare?.after]).toEqual([null, null]);
  });

  it('do not count as failed while they are open', () => {
    const during = logged([500, 510, 'succeeded'], [500, 510, 'failed'], [500, 510, 'failed'], [600, 1600, 'open']);
    expect(figuresOf(500, 900, [during, logged([1000, 1600, 'open'])])).toMatchObject({
      failedShare: { before: null, during: 2 / 3, after: null },
      openShare: { before: null, during: 0.25, after: 1 },
    });
  });

  it('are not known if it has never begun', () => {
    expect(figuresOf(null, null)).toEqual(fault({ startedMs: null, healedMs: null }));
  });
});
