import { expect, it } from 'vitest';
import type { Measurement, RunResult } from '../../contract/index.js';
import { control, failing, freeKey, latency, recordedReplay, round, run } from '../../reports/benchmark/testing.js';
import { comparisonsOf, tailComparisonsOf } from './ranking.js';

const free: Measurement = { name: 'free', windows: 1, generations: 6, windowMs: 125, settings: {} };

function lock(strategy: string, acquireP50Us: number, throughputHz: number): RunResult {
  const windows = Array.from({ length: 6 }, (_, generation) => ({
    generation,
    throughputHz,
    acquireP50Us: acquireP50Us * (1 + generation / 100),
  }));
  return { strategy, claims: { exclusion: true }, freeKey: { windows } } as unknown as RunResult;
}

it('without contention, the lock that is granted sooner is the fastest, whatever its throughput', () => {
  const [{ fastest, other, ratio }] = comparisonsOf([lock('slow', 2730, 900), lock('quick', 970, 800)], [free]);
  expect([fastest, other]).toEqual(['quick', 'slow']);
  expect(ratio!.estimate).toBeCloseTo(2730 / 970);
  expect(ratio!.low).toBeGreaterThan(2);
});

const measurement = (name: Measurement['name'], windows: number): Measurement => ({ ...free, name, windows });
const contended = (strategy: string, ratesHz: readonly number[]): RunResult =>
  run(strategy, { repeats: ratesHz.map((hz, at) => round(at + 1, hz)) });
const ratioOf = (fast: readonly number[], slow: readonly number[], windows: number) =>
  comparisonsOf([contended('slow', slow), contended('fast', fast)], [measurement('hot', windows)])[0].ratio;

/** The interval lies evenly around the logarithm of the estimate. */
function interval(estimate: number, margin: number): Record<string, unknown> {
  const near = (factor: number): unknown => expect.closeTo(estimate * Math.exp(factor * margin), 6);
  return { estimate: near(0), low: near(-1), high: near(1) };
}
/** Student's t for three values. */
const t = 4.303;

it('compares each lock with the one that has the highest median, and leaves out runs without a lock or a rate', () => {
  const none = { ...control(1), repeats: [round(1, 9000)] };
  const runs = [contended('c', [10, 900, 20]), none, contended('a', [50, 60, 70]), run('idle'), contended('b', [30])];
  expect(comparisonsOf(runs, [measurement('free', 1), measurement('hot', 3), measurement('late', 1)])).toMatchObject([
    { measurement: 'hot', fastest: 'a', other: 'b', ratio: null },
    { measurement: 'hot', fastest: 'a', other: 'c' },
  ]);
});

it.each([
  ['hot', 0.02],
  ['chosen', 0.04],
] as const)('assumes that one set of workers in the measurement %s deviates by %d', (name, deviation) => {
  const runs = [contended('slow', [100, 200, 50]), contended('fast', [300, 600, 150])];
  expect(comparisonsOf(runs, [measurement(name, 3)])).toEqual([
    { measurement: name, fastest: 'fast', other: 'slow', ratio: interval(3, t * deviation) },
  ]);
});

it('leaves out the measurements of free keys without a time', () => {
  const lockWith = (strategy: string, ...times: (number | null)[]): RunResult => {
    const windows = times.map((acquireP50Us, at) => ({ generation: at < 2 ? 0 : 1, throughputHz: 1, acquireP50Us }));
    return run(strategy, { freeKey: freeKey({ windows }) });
  };
  const runs = [lockWith('slow', 200, 400, 900, 600), lockWith('fast', 100, 200, null, 300)];
  expect(comparisonsOf(runs, [free])[0].ratio).toEqual(interval(2, (t * 0.08) / Math.SQRT2));
});

it('pairs only the measurements in which both locks have a rate', () => {
  expect(ratioOf([200, 400, 600, 0, 900, 900, 900], [100, 200, 300, 50, 0], 6)).toEqual(interval(2, t * 0.02));
});

it('counts each of six sets of workers as one sample', () => {
  const fast = Array.from({ length: 6 }, () => [800, 200]).flat();
  const slow = fast.map(() => 100);
  expect(ratioOf([...fast, 0, 0], slow, 2)).toEqual(interval(4, 0));
});

it('includes the last set of workers if it has not finished', () => {
  expect(ratioOf([200, 400, 600], [100, 200, 300], 2)).toEqual(interval(2, (t * 0.02) / Math.SQRT2));
});

it('compares the p99 round by round, without the locks whose slow requests failed', () => {
  const p99s: Record<string, number[]> = { long: [400, 800, 1200], short: [100, 200, 300], failing: [1, 2, 3] };
  const runs = Object.entries(p99s).map(([name, [, p99]]) =>
    run(name, { waitUs: latency(1, p99, 2000), ...failing(name === 'failing' ? 1 : 0) }),
  );
  const found = tailComparisonsOf(
    [...runs, control(5)],
    [free, measurement('hot', 3)],
    ({ strategy }) => p99s[strategy],
  );
  expect(found).toMatchObject([{ measurement: 'hot', fastest: 'short', other: 'long' }]);
  expect(found[0].ratio!.estimate).toBeCloseTo(4);
  // Equal ratios leave only the assumed deviation between workers, times Student's t for three rounds.
  expect(found[0].ratio!.high).toBeCloseTo(4 * Math.exp(0.08 * 4.303));
});

it('compares the p99 of a replay block by block, because it has one round', () => {
  const replayed = (name: string, p99: number): RunResult => {
    const waitUs = { mean: 1, p50: 1, p90: 1, p99, max: p99 };
    const blocks = Array.from({ length: 10 }, () => ({ throughputHz: 9, requests: 200, failed: 0, waitUs }));
    const one = run(name, { waitUs: latency(1, p99, 2000), replay: recordedReplay });
    return { ...one, repeats: [{ ...one.repeats[0], blocks }] };
  };
  const runs = [replayed('short', 100), replayed('long', 400)];
  const [{ ratio }] = tailComparisonsOf(runs, [measurement('chosen', 1)], ({ waitUs }) => [waitUs.p99!]);
  expect(ratio!.low).toBeGreaterThan(2);
});

it.each([
  ['above', 1000, 4, 10],
  ['below', 110, 1.1, 4],
])('gives the ratio of the p99s of the whole runs, also if it is %s that of the rounds', (_, p99, least, most) => {
  const runs = [run('short', { waitUs: latency(1, 100, 2000) }), run('long', { waitUs: latency(1, p99, 2000) })];
  const p99sOf = ({ strategy }: RunResult): number[] => (strategy === 'short' ? [100, 100, 100] : [400, 400, 400]);
  const [{ ratio }] = tailComparisonsOf(runs, [measurement('hot', 3)], p99sOf);
  const margin = Math.exp(0.08 * 4.303);
  expect(ratio!.estimate).toBeCloseTo(p99 / 100);
  expect(ratio!.low).toBeCloseTo(least / margin);
  expect(ratio!.high).toBeCloseTo(most * margin);
});
