/**
 * Decides whether the measurement of `compare --against` can end before its time budget is used up. Ending early adds
 * no false alarms, because a regression is reported only after all planned measurements and their confirmation.
 * Only a collapse is confirmed at once, because each of its windows takes seconds to drain.
 */
import { countsOf, windowsOf } from './exact.js';
import type { WorkerSetResults } from './generation.js';
import { decidingMetrics, judge, logOf, slowdownOf, type SmallestRelevantChanges } from './judge.js';
import { noiseOf } from './noise.js';

/** `decided`: the candidate is not slower. `undecidable`: the rest of the budget would probably give no verdict. */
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

/** A candidate has collapsed if it has less than this share of the throughput, in this many windows in a row. */
const [collapsedShare, collapsedWindows] = [0.1, 3];

/** Returns whether the candidate has collapsed in all windows of one set of workers. */
export function hasCollapsed(pairs: WorkerSetResults['pairs'] = [], floor = 0): boolean {
  // An accepted cost can raise the floor so far that a tenth of the throughput is allowed.
  const share = Math.min(collapsedShare, 0.5 / (1 + floor));
  return (
    pairs.length >= collapsedWindows &&
    pairs.every(
      ({ baseline, candidate }) =>
        (candidate.locks + 1) / candidate.windowMs < (share * baseline.locks) / baseline.windowMs,
    )
  );
}

/** Returns why no further set of workers is needed. Null if the measurement must go on. */
export function earlyEndOf(generations: readonly WorkerSetResults[], rule: StoppingRule): EarlyEnd | null {
  const { planned, floors, seed, inconclusiveFails } = rule;
  if (generations.length === 0 || generations.length >= planned) return null;
  // Goes on if the candidate has had two holders at once. That counts as a new bug only if the baseline never has, so
  // the baseline must get its full time.
  if (countsOf(windowsOf(generations, 'candidate'), true).violations > 0) return null;
  const metrics = judge(generations, floors, seed);
  const p99 = metrics.find(({ name }) => name === 'acquireP99')!;
  // Goes on if the p99 looks slower. It has no confidence interval yet, so it can still turn out to be a regression.
  if (p99.baseline !== null && p99.candidate !== null && p99.candidate > (1 + p99.floor) * p99.baseline) return null;
  const slowdowns = decidingMetrics(metrics).map((metric) => {
    const { estimate, low, high } = slowdownOf(metric);
    const floor = logOf(metric.floor);
    // Predicts the final confidence interval. Its width shrinks with the square root of the number of measurements.
    const finalMargin = ((high - low) / 2) * Math.sqrt(generations.length / planned);
    return { estimate, high, floor, finalHigh: estimate + finalMargin };
  });
  const isTooNoisy = noiseOf(generations).tooNoisy.length > 0;
  if (!isTooNoisy && slowdowns.every(({ high, floor }) => high < floor)) return 'decided';
  // `undecidable` needs at least two sets of workers, because one set is too few to predict the noise.
  if (inconclusiveFails || generations.length < 2) return null;
  if (slowdowns.some(({ estimate, high, floor }) => estimate > floor || high >= clearSlowdown)) return null;
  return isTooNoisy || slowdowns.some(({ floor, finalHigh }) => finalHigh >= floor) ? 'undecidable' : null;
}
