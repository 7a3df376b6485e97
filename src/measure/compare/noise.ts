/**
 * Decides whether other programs disturbed a comparison so much that its result could be wrong. Small disturbances are
 * allowed, because they only make the result less exact.
 */
import { formatPercent } from '../../base/units.js';
import { median } from '../../base/statistics.js';
import type { WorkerSetResults } from './worker-set.js';
import { sum } from '../../base/sum.js';

export interface Noise {
  readonly stealRatio: number | null;
  readonly pressureRatio: number | null;
  /**
   * How much the throughput of the baseline varied during the comparison: standard deviation / mean. Null if unknown.
   */
  readonly baselineVariation: number | null;
  /** Median of the longest event loop delay in each round, in ms. Null if unknown. */
  readonly loopDelayMs: number | null;
  /** A message for each limit that was exceeded. Empty if the comparison is valid. */
  readonly tooNoisy: readonly string[];
}

/**
 * Other virtual machines on the same host may use at most 10 % of the CPU time. If they use more, the result can be
 * wrong, because they may slow down only one of the two locks.
 */
const stealLimit = 0.1;
/**
 * Maximum CPU pressure: the share of time in which processes wait for a CPU core. The limit is high, because this
 * waiting adds noise but no bias.
 */
const pressureLimit = 0.98;
/**
 * Maximum variation of the baseline's throughput (standard deviation / mean). A larger value means that the speed of
 * the machine has changed during the comparison.
 */
const variationLimit = 0.8;

export function noiseOf(generations: readonly WorkerSetResults[]): Noise {
  const known = (values: readonly (number | null)[]): number[] => values.flatMap((value) => value ?? []);
  const stealRatio = meanOf(known(generations.map(({ machine }) => machine.stealRatio)));
  const pressureRatio = meanOf(known(generations.map(({ machine }) => machine.pressureRatio)));
  const baselineVariation = variation(
    generations
      .filter(({ pairs }) => pairs.length > 0)
      .map(({ pairs }) => median(pairs.map(({ baseline }) => baseline.locks / baseline.windowMs))),
  );
  const tooNoisy: string[] = [];
  if ((stealRatio ?? 0) > stealLimit)
    tooNoisy.push(
      `other virtual machines on the same host used ${formatPercent(stealRatio)} of the CPU time, but at most ` +
        `${formatPercent(stealLimit)} is allowed. Use another machine, or try again later`,
    );
  if ((pressureRatio ?? 0) > pressureLimit)
    tooNoisy.push(
      `the CPU was too busy: processes waited for a CPU core ${formatPercent(pressureRatio)} of the time, but at most ` +
        `${formatPercent(pressureLimit)} is allowed. The comparison needs more free cores`,
    );
  if ((baselineVariation ?? 0) > variationLimit)
    tooNoisy.push(
      `the speed of this machine changed too much: the throughput of the baseline varied by ` +
        `${formatPercent(baselineVariation)}, but at most ${formatPercent(variationLimit)} is allowed. ` +
        'Compare again, or use a quieter machine',
    );
  const rounds = generations.flatMap(({ pairs }) => pairs.flatMap(({ baseline, candidate }) => [baseline, candidate]));
  const delaysMs = rounds.flatMap((round) => round.loopDelayMs ?? []);
  const loopDelayMs = delaysMs.length === 0 ? null : median(delaysMs);
  return { stealRatio, pressureRatio, baselineVariation, loopDelayMs, tooNoisy };
}

/** Returns whether the comparison will be too noisy even if the machine is quiet in all remaining sets of workers. */
export function staysTooNoisy(generations: readonly WorkerSetResults[], planned: number): boolean {
  return sum(generations, ({ machine }) => machine.stealRatio ?? 0) / planned > stealLimit;
}

function meanOf(values: readonly number[]): number | null {
  return values.length === 0 ? null : sum(values) / values.length;
}

function variation(values: readonly number[]): number | null {
  const mean = meanOf(values);
  if (mean === null || mean === 0 || values.length < 2) return null;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return Math.sqrt(squares / (values.length - 1)) / mean;
}
