import { describe, expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { capacityColumns, ceilingWords, diagnosisOf, rampDetails } from './diagnosis.js';
import { runPage } from './page.js';
import { fault, point, result, run, series, type RunChanges } from './testing.js';

const course = { startedAt: '2026-03-02T10:00:00.000Z', outages: [], limits: [] };
const silence = (fromMs: number, untilMs: number, ...silentServers: string[]) => ({ fromMs, untilMs, silentServers });
const atRate = (targetHz: number, achievedHz: number, more: RunChanges = {}): RunResult =>
  run('a', {
    load: { shape: 'rate', targetHz, achievedHz },
    throughputHz: achievedHz,
    tries: 1,
    commandsPerGrant: 2,
    ...more,
  });
const paced = (...grants: number[]) => ({ series: series(grants).map((one) => ({ ...one, wantedHz: 200 })) });
const keyLimit = 'With this hold time, one key allows at most 500 acquires per second.';

it.each<[RunResult, ...string[]]>([
  [atRate(200, 198)],
  [atRate(200, 0, { grants: 0, grantsInWindow: 0 })],
  [atRate(500, 499), `a: 500 acquires per second would not be sustained in a longer run. ${keyLimit}`],
  [
    atRate(800, 450),
    `a: cannot sustain 800 acquires per second, and reached only 450, so the run is inconclusive. ${keyLimit}`,
  ],
  [atRate(350, 300), `a: reached only 300 of 350 acquires per second, so the run is inconclusive. ${keyLimit}`],
  [
    atRate(200, 150, paced(100, 95, 100, 94)),
    'a: reached only 150 of 200 acquires per second, so the run is inconclusive. It fell behind at 1.50s after the start.',
  ],
  [
    atRate(200, 150, paced(94, 100, 100, 100)),
    'a: reached only 150 of 200 acquires per second, so the run is inconclusive. It fell behind at the start.',
  ],
  [
    atRate(200, 150, paced(100, 100, 50, 50)),
    'a: reached only 150 of 200 acquires per second, so the run is inconclusive.',
  ],
  [
    atRate(100, 100, {
      throughputHz: 80,
      series: [1, 2, 3].map((second) => point(second, { backlog: 20 * second, meanUs: 9000 })),
    }),
    'a: reached only 80.0 of 100 acquires per second, so the run is inconclusive. The backlog kept growing, to 60 at the end.',
  ],
  [
    atRate(200, 150, { faults: [fault()], series: [point(1), point(3, {}, { grants: 0 })] }),
    'a: with the fault cut, the run reached only 150 of 200 acquires per second.',
  ],
  [
    atRate(200, 150, { faults: [fault()], series: [point(1, {}, { grants: 82 })] }),
    'a: the run reached only 150 of 200 acquires per second, and was already behind before the fault.',
  ],
  [
    atRate(800, 150, { faults: [fault()] }),
    `a: the run reached only 150 of 800 acquires per second, and was already behind before the fault. ${keyLimit}`,
  ],
  [
    atRate(200, 150, { course: { ...course, outages: [silence(0, 9000), silence(2000, 5000, 'primary')] } }),
    'a: no client acquired the lock for 3.00s from 2.00s after the start (10:00:02 UTC), because the server did not reply.',
    'a: with this outage, the run reached only 150 of 200 acquires per second.',
  ],
  [
    run('a', { nodes: 3, course: { ...course, outages: [silence(0, 1000, 'x'), silence(2000, 5000, 'y', 'z')] } }),
    'a: no client acquired the lock for 3.00s from 2.00s after the start (10:00:02 UTC), because y and z did not reply. This was the longest of 2 such outages.',
  ],
])('says whether the run %# kept up with jobs of 2 ms on one key', (given, ...texts) =>
  expect(diagnosisOf(given)).toEqual(texts),
);

it('names the lower of the two ceilings', () => {
  expect(
    [run('a', { keys: 2 }), run('a', { contenders: 3 }), atRate(9, 9, { keys: 9, contenders: 1 })].map(ceilingWords),
  ).toEqual([
    'The hottest key limits the total to 1,000 acquires per second',
    'With this hold and think time, 3 clients can reach at most 250 acquires per second',
    'With this hold time, 1 client can reach at most 500 acquires per second',
  ]);
});

describe('a ramp from 100 to 1,000 requests per second', () => {
  /** Models a server that answers `mostHz` requests per second, and refuses the others after 9 ms. */
  function ramp(name: string, mostHz: number, more: RunChanges = {}): RunResult {
    const points = Array.from({ length: 10 }, (_, at) => {
      const asked = 100 * (at + 1);
      const succeeded = Math.min(asked, mostHz);
      return point(
        at + 1,
        { asked, succeeded, gaveUp: asked - succeeded },
        { wantedHz: asked, grants: succeeded, p50Us: 700, p90Us: asked > mostHz ? 9000 : 1000 },
      );
    });
    return run(name, {
      load: { shape: 'rate', targetHz: 100, rampToHz: 1000, achievedHz: 550 },
      holdMs: 0,
      series: points,
      ...more,
    });
  }
  const limit = (threshold: string, atMs: number, rateHz: number) => ({ threshold, atMs, rateHz, observed: 4000 });

  it('gives the capacity first, then the thresholds, and then the bend', () => {
    const limits = [limit('x', 0, 100), limit('y', 3000, 300), limit('z', 8000, 800)];
    expect(diagnosisOf(ramp('a', 650, { course: { ...course, limits } }))).toEqual([
      'a: the load is sustained up to about 600 acquires per second. Above that rate, more than 1 % of requests do not succeed.',
      'a: x already fails at the start of the ramp, with 4.00ms.',
      'a: y is met up to 300 acquires per second, and fails from 3.00s after the start (10:00:03 UTC).',
      'a: z fails from 8.00s after the start (10:00:08 UTC), when the load is no longer sustained.',
      'a: at 700 acquires per second, the p90 wait rises from 1.00ms to 9.00ms, and ends at 9.00ms.',
    ]);
  });

  it('compares several locks in one column and one chart', () => {
    const runs = [ramp('a', 650, { capacityHz: 600 }), ramp('b', 2000), ramp('c', 50)];
    expect(rampDetails(runs).slice(-2)).toEqual([
      'b: the p90 wait shows no lasting rise up to 1,000 acquires per second.',
      'c: the load is not sustained even at the start of the ramp: more than 1 % of requests do not succeed.',
    ]);
    expect(capacityColumns(runs)).toMatchObject([
      { title: 'capacity', cells: [{ text: '600/s' }, { text: 'above 1,000/s' }, { text: 'below 100/s' }] },
    ]);
    const { trends } = runPage(result(runs));
    expect(trends).toMatchObject([
      {
        title: 'Wait by request rate',
        xAxis: 'acquires per second',
        unit: 'us',
        curves: [{ bend: 6, detail: 'knee at 700 per second', capacityHz: 600 }, { detail: 'no knee' }, {}],
      },
    ]);
    expect(trends?.[0].curves[0].points[7]).toEqual({ x: 800, value: 9000, median: 700 });
  });

  it('has no capacity after a fault', () => {
    const hit = ramp('a', 650, { faults: [fault()] });
    expect(diagnosisOf(hit)).toEqual([expect.stringContaining('the capacity is unknown')]);
    expect(capacityColumns([hit, ramp('b', 650)])).toEqual([]);
  });

  it('reads the capacity of an older result from its reached rate', () => {
    const points = series([50, 100, 120, 130, 125]).map((one, at) => ({ ...one, wantedHz: 100 * (at + 1) }));
    expect(diagnosisOf(ramp('a', 0, { series: points }))).toEqual([
      'a: the load is sustained up to about 250 acquires per second. Above that rate, the backlog keeps growing.',
    ]);
  });
});
