/**
 * Decides whether the measurement of `compare --against` can end before its budget is used up. It never ends early with
 * a regression. An alarm still needs all planned measurements and their confirmation, so ending early adds no false
 * alarms.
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

/** Even on a noisy machine, the measurement goes on until it has ruled out that the candidate takes twice as long. */
const clearSlowdown = Math.log(2);

/** Returns why no further set of workers is needed. Null if the measurement must go on. */
export function earlyEndOf(generations: readonly WorkerSetResults[], rule: StoppingRule): EarlyEnd | null {
  const { planned, floors, seed, inconclusiveFails } = rule;
  if (generations.length === 0 || generations.length >= planned) return null;
  // A violation counts only if the baseline has none, so the baseline needs all its time to show one.
  if (countsOf(windowsOf(generations, 'candidate'), true).violations > 0) return null;
  const metrics = judge(generations, floors, seed);
  const p99 = metrics.find(({ name }) => name === 'acquireP99')!;
  // The p99 has no interval yet. It can still become a regression if it looks like one.
  if (p99.baseline !== null && p99.candidate !== null && p99.candidate > (1 + p99.floor) * p99.baseline) return null;
  const slowdowns = decidingMetrics(metrics).map((metric) => {
    const { estimate, low, high } = slowdownOf(metric);
    const floor = logOf(metric.floor);
    // An interval shrinks with the square root of the number of measurements.
    const finalMargin = ((high - low) / 2) * Math.sqrt(generations.length / planned);
    return { estimate, high, floor, finalHigh: estimate + finalMargin };
  });
  const isTooNoisy = noiseOf(generations).tooNoisy.length > 0;
  if (!isTooNoisy && slowdowns.every(({ high, floor }) => high < floor)) return 'decided';
  // One set of workers says too little about the noise that is still to come.
  if (inconclusiveFails || generations.length < 2) return null;
  if (slowdowns.some(({ estimate, high, floor }) => estimate > floor || high >= clearSlowdown)) return null;
  return isTooNoisy || slowdowns.some(({ floor, finalHigh }) => finalHigh >= floor) ? 'undecidable' : null;
}
