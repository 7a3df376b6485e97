/** The confidence intervals of a sweep's points, from the variation between their rounds. */
import { pooledInterval } from '../../base/statistics.js';
import type { Comparison, RepeatResult, RunResult } from '../../contract/index.js';
import { comparisonsOf, tailComparisonsOf, workerDeviation } from '../../measure/run/ranking.js';

/** Returns the bounds of a value that was measured in several rounds. Missing if they are too few, or one lacks it. */
export function intervalOf(
  { repeats, faults }: RunResult,
  value: number,
  valueOf: (round: RepeatResult) => number | null,
): { readonly interval?: readonly [low: number, high: number] } {
  const values = repeats.map((round) => valueOf(round) ?? 0);
  if (faults.length > 0 || values.some((one) => one <= 0)) return {};
  const logs = pooledInterval([values.map(Math.log)], workerDeviation.chosen, 3);
  if (logs === null) return {};
  // The value of all rounds together is not their mean, so the interval also has its margin around that value.
  const margin = Math.exp(logs.high - logs.estimate);
  return { interval: [Math.min(Math.exp(logs.low), value / margin), Math.max(Math.exp(logs.high), value * margin)] };
}

/**
 * Returns the runs that cannot be told apart from the best one, as in a comparison of locks. Null if the runs have too
 * few rounds for that.
 */
export function tiedWith(
  best: RunResult,
  runs: readonly RunResult[],
  metric: 'throughput' | 'p99',
): readonly RunResult[] | null {
  const phases = [{ name: 'chosen', windows: best.repeats.length, generations: 1, windowMs: 0, settings: {} }] as const;
  const p99sOf = ({ repeats }: RunResult): number[] => repeats.map(({ waitUs }) => waitUs.p99 ?? 0);
  const compare = (other: RunResult): Comparison | undefined => {
    const pair = [
      { ...best, strategy: 'best' },
      { ...other, strategy: 'other' },
    ];
    return (metric === 'p99' ? tailComparisonsOf(pair, phases, p99sOf) : comparisonsOf(pair, phases)).at(0);
  };
  if (runs.some(({ repeats }) => repeats.length < 3)) return null;
  return runs.filter((other) => {
    const { fastest, ratio } = other === best ? {} : (compare(other) ?? {});
    return other !== best && !(fastest === 'best' && (ratio?.low ?? 0) > 1);
  });
}
