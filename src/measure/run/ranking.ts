/**
 * Finds the fastest lock, and calculates how much faster it is than each of the others.
 * The speed of the machine can change during a run. Therefore, only measurements from about the same time are compared.
 */
import type { Comparison, Measurement, RunResult, TimeBlock } from '../../contract/index.js';
import { meanInterval, median, pooledInterval } from '../../base/statistics.js';
import { rankedTails } from '../metrics/tail.js';
import { comparableRuns } from '../metrics/ranked-apps.js';
import { sum } from '../../base/sum.js';

interface LockRates {
  readonly strategy: string;
  /**
   * Operations per second in each measurement, grouped by the set of workers that ran it. For measurements without
   * contention, the value is 1 / median acquire time.
   */
  readonly ratesHz: readonly (readonly number[])[];
}

/**
 * The assumed standard deviation of a ratio between sets of workers, if a run has too few sets to measure it. The same
 * code can be optimised differently in each. This matters less for a contended lock, whose clients mostly wait.
 */
export const workerDeviation = { free: 0.08, chosen: 0.04, hot: 0.02, late: 0 };

const inGroups = (values: readonly number[], size: number): number[][] =>
  Array.from({ length: Math.ceil(values.length / size) }, (_, at) => values.slice(at * size, (at + 1) * size));

/** Returns a value for each block of each long round. Null if the rounds have no blocks. */
function ofBlocks(
  { repeats }: RunResult,
  isLongRound: boolean,
  valueOf: (block: TimeBlock) => number,
): number[][] | null {
  if (!isLongRound) return null;
  const values = repeats.map(({ blocks = [] }) => blocks.map(valueOf));
  return values.some(({ length }) => length > 0) ? values : null;
}

const inverseOf = (value: number): number => (value > 0 ? 1 / value : 0);

export function comparisonsOf(runs: readonly RunResult[], measurements: readonly Measurement[]): Comparison[] {
  const locks = comparableRuns(runs);
  return measurements.flatMap(({ name, windows, queueWarmupMs }) => {
    if (name === 'late') return [];
    const locksUnderTest = locks.flatMap((run) => {
      const ofRounds = (): number[][] =>
        inGroups(
          run.repeats.map(({ throughputHz }) => throughputHz),
          windows,
        );
      const ratesHz =
        name === 'free'
          ? freeRates(run)
          : (ofBlocks(run, queueWarmupMs !== undefined, (block) => block.throughputHz) ?? ofRounds());
      return ratesHz.length === 0 ? [] : [{ strategy: run.strategy, ratesHz }];
    });
    return compareToFastest(locksUnderTest, name);
  });
}

/**
 * Compares the lowest p99 of the wait with each other one. The variation between rounds gives the interval.
 * @param p99sOf Returns the p99 of each round. Rounds with few samples scatter more, which widens the interval.
 */
export function tailComparisonsOf(
  runs: readonly RunResult[],
  measurements: readonly Pick<Measurement, 'name' | 'windows' | 'queueWarmupMs'>[],
  p99sOf: (run: RunResult) => readonly number[],
): Comparison[] {
  const main = measurements.find(({ name }) => name === 'hot' || name === 'chosen');
  if (main === undefined) return [];
  const [lowest, ...others] = rankedTails(comparableRuns(runs)).map(({ run, p99Us }) => {
    const blocks = ofBlocks(run, (main.queueWarmupMs ?? run.replay) !== undefined, ({ waitUs }) =>
      inverseOf(waitUs?.p99 ?? 0),
    );
    return { strategy: run.strategy, p99Us, ratesHz: blocks ?? inGroups(p99sOf(run).map(inverseOf), main.windows) };
  });
  return others.map((other) => ({
    measurement: main.name,
    fastest: lowest.strategy,
    other: other.strategy,
    ratio: widenedTo(other.p99Us / lowest.p99Us, ratioOf(lowest, other, workerDeviation.free)),
  }));
}

/**
 * Gives the ratio of two whole runs the margin of their rounds, and keeps the rounds' own interval inside the result.
 * Percentiles cannot be averaged: one slow round can set the p99 of a run, and barely move the mean of its rounds.
 */
function widenedTo(estimate: number, ofRounds: Comparison['ratio']): Comparison['ratio'] {
  if (ofRounds === null) return null;
  const margin = ofRounds.high / ofRounds.estimate;
  return { estimate, low: Math.min(ofRounds.low, estimate / margin), high: Math.max(ofRounds.high, estimate * margin) };
}

/**
 * Returns the speed without contention, as the inverse of the median acquire time. Throughput is not used, because on a
 * busy machine it depends mostly on how much CPU time lockbench gets.
 */
function freeRates({ freeKey }: RunResult): readonly (readonly number[])[] {
  const byGeneration = Map.groupBy(freeKey?.windows ?? [], ({ generation }) => generation);
  return [...byGeneration.values()].map((windows) =>
    windows.map(({ acquireP50Us }) => (acquireP50Us === null ? 0 : 1e6 / acquireP50Us)),
  );
}

function compareToFastest(locksUnderTest: readonly LockRates[], measurement: Measurement['name']): Comparison[] {
  const typical = ({ ratesHz }: LockRates): number => median(ratesHz.flat());
  const [fastest, ...others] = [...locksUnderTest].sort((a, b) => typical(b) - typical(a));
  return others.map((other) => ({
    measurement,
    fastest: fastest.strategy,
    other: other.strategy,
    ratio: ratioOf(fastest, other, workerDeviation[measurement]),
  }));
}

/** Returns the speed ratio of two locks, with a confidence interval of at least 95 %. */
function ratioOf(fastest: LockRates, other: LockRates, deviation: number): Comparison['ratio'] {
  const differences = fastest.ratesHz.flatMap((rates, generation) => {
    const each = rates.flatMap((rate, at) => {
      const otherRate = other.ratesHz[generation]?.[at] ?? 0;
      return rate > 0 && otherRate > 0 ? [Math.log(rate / otherRate)] : [];
    });
    return each.length === 0 ? [] : [each];
  });
  // Measurements that used the same workers are correlated, so their average counts as one sample.
  const means = differences.map((each) => sum(each) / each.length);
  const interval = meanInterval(means) ?? pooledInterval(differences, deviation, 3);
  if (interval === null) return null;
  const { estimate, low, high } = interval;
  return { estimate: Math.exp(estimate), low: Math.exp(low), high: Math.exp(high) };
}
