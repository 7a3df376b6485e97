/**
 * Decides whether the measurement of `compare --against` can end before its time budget is used up. Ending early adds
 * no false alarms, because a regression is reported only after all planned measurements and their confirmation.
 * The only exception is in `collapse.ts`.
 */
import { collapsedPairs, hasCollapsed, looksCollapsed } from './collapse.js';
import { countsOf, windowsOf } from './exact.js';
import type { WorkerSetResults } from './worker-set.js';
import { decidingMetrics, evaluate, logOf, slowdownOf, type SmallestRelevantChanges } from './evaluate.js';
import { noiseOf, staysTooNoisy } from './noise.js';

/** `decided`: the candidate is not slower. `undecidable`: the rest of the budget cannot give a verdict. */
export type EarlyEnd = 'decided' | 'undecidable';

export interface StoppingRule {
  /** Number of sets of workers that the budget allows. */
  readonly planned: number;
  readonly floors: SmallestRelevantChanges;
  readonly seed: number;
  /** If true, the measurement never ends as `undecidable`, because that would fail the command. */
  readonly inconclusiveFails: boolean;
}

/**
 * A slowdown by a factor of 2, as a logarithm. Even on a noisy machine, the measurement goes on until it has ruled out
 * such a slowdown.
 */
const clearSlowdown = Math.log(2);

/**
 * Returns whether the current set of workers needs no further windows. The windows of a collapsed lock take seconds to
 * drain, so it gets only as many as a verdict needs, but it gets those even after the time limit.
 */
export function hasEnoughPairs(
  pairs: WorkerSetResults['pairs'],
  floors: SmallestRelevantChanges,
  isOverdue: boolean,
): boolean {
  if (looksCollapsed(pairs, floors)) return pairs.length >= collapsedPairs;
  return isOverdue && pairs.length > 0;
}

/** Returns why the measurement ends after these sets of workers. Null if it must go on. */
export function stopReasonOf(
  generations: readonly WorkerSetResults[],
  rule: StoppingRule,
  isOverdue: boolean,
): EarlyEnd | 'collapse' | 'time limit' | null {
  if (hasCollapsed(generations, rule.floors, rule.seed)) return 'collapse';
  // The time limit must not cut off the confirmation of a collapse, because an inconclusive comparison passes.
  if (looksCollapsed(generations.at(-1)?.pairs ?? [], rule.floors)) return null;
  return earlyEndOf(generations, rule) ?? (isOverdue ? 'time limit' : null);
}

/** Returns why further sets of workers would not change the verdict. Null if they could. */
export function earlyEndOf(generations: readonly WorkerSetResults[], rule: StoppingRule): EarlyEnd | null {
  const { planned, floors, seed, inconclusiveFails } = rule;
  if (generations.length === 0 || generations.length >= planned) return null;
  // Goes on if the candidate has had two holders at once. That counts as a new bug only if the baseline never has, so
  // the baseline must get its full time.
  if (countsOf(windowsOf(generations, 'candidate'), true).violations > 0) return null;
  const metrics = evaluate(generations, floors, seed);
  const p99 = metrics.find(({ name }) => name === 'acquireP99')!;
  // Goes on if the p99 looks slower. It has no confidence interval yet, so it can still turn out to be a regression.
  if (p99.baseline !== null && p99.candidate !== null && p99.candidate > (1 + p99.floor) * p99.baseline) return null;
  const slowdowns = decidingMetrics(metrics).map((metric) => ({ ...slowdownOf(metric), floor: logOf(metric.floor) }));
  const isTooNoisy = noiseOf(generations).tooNoisy.length > 0;
  if (!isTooNoisy && slowdowns.every(({ high, floor }) => high < floor)) return 'decided';
  // A wide interval is no reason to give up. One disturbed set of workers widens it, and later sets often narrow it.
  if (inconclusiveFails || !staysTooNoisy(generations, planned)) return null;
  if (slowdowns.some(({ estimate, high, floor }) => estimate > floor || high >= clearSlowdown)) return null;
  return 'undecidable';
}
