import { describe, expect, it } from 'vitest';
import type { WorkerSetResults } from './worker-set.js';
import {
  changeVerdict,
  decidingMetrics,
  evaluate,
  overallVerdict,
  reach,
  slowdownOf,
  smallestEffect,
  type ChangeVerdict,
  type Metric,
  type MetricName,
  type SmallestRelevantChanges,
} from './evaluate.js';
import { pairOf, repeated, setOf, setsOf, type Changes } from './steady.testing.js';

const floors = { throughput: 0.05, p50: 0.1 };
const strict = { ...floors, isStrict: true } as const;
const near = (value: number, digits = 6): unknown => expect.closeTo(value, digits);

function evaluated(
  name: MetricName,
  sets: readonly WorkerSetResults[],
  limits: SmallestRelevantChanges = floors,
): Metric {
  return evaluate(sets, limits, 1).find((one) => one.name === name)!;
}

describe('the metrics of a comparison', () => {
  const changes = { locks: 800, acquireP50Us: 300, cycleP50Us: 945 };
  const p99s = { acquireP99Us: { baseline: 2000, candidate: 5000 }, cycleP99Us: { baseline: 8000, candidate: 3200 } };

  it('have the figures of both sides, their change, and a verdict by their own floor', () => {
    const rows = [
      ['throughput', 'hz', true, 5000, 4000, -0.2, 'regression', 0.05],
      ['acquireP50', 'us', true, 400, 300, -0.25, 'improvement', 0.1],
      ['acquireP99', 'us', true, 2000, 5000, 1.5, 'regression', 0.5],
      ['cycleP50', 'us', false, 900, 945, 0.05, 'equivalent', 0.1],
      ['cycleP99', 'us', false, 8000, 3200, -0.6, 'improvement', 0.5],
    ] as const;
    expect(evaluate(setsOf(6, changes, p99s), floors, 1)).toEqual(
      rows.map(([name, unit, gated, baseline, candidate, change, verdict, floor]) => ({
        name,
        unit,
        gated,
        baseline,
        candidate: near(candidate),
        change: { estimate: near(change), low: near(change), high: near(change) },
        verdict,
        floor,
        smallest: near(floor),
      })),
    );
  });

  it('have only the measured medians with five sets of workers', () => {
    const metrics = evaluate(repeated(5, setOf([pairOf(changes)], p99s)), floors, 1);
    const open = [null, 'inconclusive', null];
    expect(metrics.map((one) => [one.baseline, one.candidate, one.change, one.verdict, one.smallest])).toEqual([
      [5000, 4000, ...open],
      [400, 300, ...open],
      [2000, 5000, ...open],
      [900, 945, ...open],
      [8000, 3200, ...open],
    ]);
  });

  it('have an interval that covers the differences between sets of workers', () => {
    const sets = [...setsOf(3, { acquireP50Us: 100 }), ...setsOf(3, { acquireP50Us: 400 })];
    expect(evaluated('acquireP50', sets)).toMatchObject({
      candidate: near(200),
      change: { estimate: near(-0.5), low: near(-0.75), high: near(0) },
      smallest: near(2 ** 1.43 - 1),
    });
  });

  it.each<[string, Changes, Changes, number | null, number | null]>([
    ['the candidate has none', { acquireP50Us: null }, {}, 400, null],
    ['the baseline has none', {}, { acquireP50Us: null }, null, 400],
    ['that of the candidate is 0', { acquireP50Us: 0 }, {}, 400, 0],
    ['that of the baseline is 0', {}, { acquireP50Us: 0 }, 0, 400],
  ])('have no change of a median if %s', (_, now, before, baseline, candidate) => {
    const sets = repeated(6, setOf([pairOf(now, before)]));
    expect(evaluated('acquireP50', sets)).toMatchObject({ baseline, candidate, change: null });
  });

  it('leave out the windows and sets of workers that lack a figure', () => {
    const gaps = setsOf(7, { acquireP50Us: null });
    const sets = [...setsOf(6, changes, p99s), ...gaps];
    expect(evaluated('acquireP50', sets)).toMatchObject({ baseline: 400, candidate: near(300) });
    expect(evaluated('acquireP99', sets)).toMatchObject({ baseline: 2000, candidate: near(5000) });
    expect(evaluated('cycleP99', sets)).toMatchObject({ baseline: 8000, candidate: near(3200) });
    expect(evaluated('cycleP99', gaps)).toMatchObject({ baseline: null, candidate: null, change: null });
  });

  it.each([
    [[0, 600, 800], 3000],
    [[0, 0, 600, 800], null],
    [[0, 0, 800], null],
  ])('have, for windows with %j locks, the throughput %s', (counts, hz) => {
    const sets = [setOf(counts.map((locks) => pairOf({ locks })))];
    expect([evaluated('throughput', sets).candidate, evaluated('acquireP50', sets).candidate]).toEqual([hz, 400]);
  });

  it('count an empty window as half a lock, and keep the figure of the other side', () => {
    expect(evaluated('throughput', repeated(6, setOf([pairOf({}, { locks: 0 })])))).toMatchObject({
      baseline: null,
      candidate: 5000,
      change: { estimate: near(1999) },
    });
  });

  it('do not evaluate the medians of a lock that waits by itself', () => {
    const metrics = evaluate(setsOf(6, changes, p99s), { ...floors, skipsMedian: true }, 1);
    expect(metrics.map(({ gated, verdict }) => [gated, verdict])).toEqual([
      [true, 'regression'],
      [false, 'inconclusive'],
      [true, 'regression'],
      [false, 'inconclusive'],
      [false, 'improvement'],
    ]);
    expect(decidingMetrics(metrics).map(({ name }) => name)).toEqual(['throughput']);
  });
});

describe('with strict floors', () => {
  it('one set of workers gives an interval, because sets are assumed to differ by 5 %', () => {
    const sets = [setOf(repeated(4, pairOf()))];
    // Student's t for four values is 3.18.
    const [low, high] = [Math.expm1(-3.18 * 0.05), Math.expm1(3.18 * 0.05)];
    expect(evaluated('throughput', sets, strict).change).toEqual({
      estimate: 0,
      low: near(low, 2),
      high: near(high, 2),
    });
    expect(evaluated('throughput', sets).change).toBeNull();
  });

  it.each([
    [801, 'regression'],
    [800, 'inconclusive'],
    [799, 'equivalent'],
    [200, 'equivalent'],
    [199, 'improvement'],
  ])('of a factor of 2, a median of %i us instead of 400 is: %s', (acquireP50Us, verdict) => {
    expect(evaluated('acquireP50', setsOf(6, { acquireP50Us }), { ...strict, p50: 1 }).verdict).toBe(verdict);
  });

  it.each([
    [{ ...strict, p50: 0.2 }, 0.5],
    [{ ...strict, p50: 0.8 }, 1.6],
    [{ ...floors, p50: 0.8 }, 0.5],
  ])('the floor of the p99 can rise: %j gives %d', (limits, floor) => {
    expect(evaluated('acquireP99', [], limits).floor).toBe(floor);
  });
});

it.each([
  ['acquireP50', { estimate: 1, low: -0.2, high: 3 }, [2, 0.8, 4]],
  ['throughput', { estimate: 1, low: -0.2, high: 3 }, [0.5, 0.25, 1.25]],
  ['throughput', null, [1, 0, Infinity]],
] as const)('a change of %s by %j takes %j times as long', (name, change, times) => {
  const { estimate, low, high } = slowdownOf({ ...evaluated(name, []), change });
  expect([estimate, low, high].map(Math.exp)).toEqual(times.map((one) => near(one)));
});

it.each<[Partial<Record<MetricName, ChangeVerdict>>, ChangeVerdict]>([
  [{}, 'equivalent'],
  [{ throughput: 'improvement', acquireP99: 'regression' }, 'regression'],
  [{ throughput: 'inconclusive', acquireP50: 'improvement' }, 'improvement'],
  [{ throughput: 'inconclusive' }, 'inconclusive'],
  [{ acquireP50: 'inconclusive' }, 'inconclusive'],
  [{ acquireP99: 'inconclusive' }, 'equivalent'],
  [{ cycleP50: 'regression', cycleP99: 'improvement' }, 'equivalent'],
])('if all metrics but %j are equivalent, the verdict is %s', (verdicts, overall) => {
  const metrics = evaluate([], floors, 1).map((one) => ({ ...one, verdict: verdicts[one.name] ?? 'equivalent' }));
  expect(overallVerdict(metrics)).toBe(overall);
});

it.each([
  [-9, 0, 9, 'equivalent'],
  [-10, 0, 9, 'inconclusive'],
  [-9, 0, 10, 'inconclusive'],
  [0, 20, 30, 'inconclusive'],
  [1, 20, 30, 'regression'],
  [-30, -20, 0, 'inconclusive'],
  [-30, -20, -1, 'improvement'],
  [5, 10, 30, 'inconclusive'],
  [5, 11, 30, 'regression'],
  [-30, -10, -5, 'inconclusive'],
])(
  'with a floor of 10, a time that changes by at least %i, about %i and at most %i is: %s',
  (low, estimate, high, verdict) => {
    expect(changeVerdict({ estimate, low, high }, 10, 'lower')).toBe(verdict);
  },
);

it('the smallest effect depends on the width of an interval, and the reach on its farther end', () => {
  const interval = { estimate: -4, low: -7, high: -3 };
  expect([smallestEffect(interval, 1), reach(interval)]).toEqual([2.86, 7]);
});
