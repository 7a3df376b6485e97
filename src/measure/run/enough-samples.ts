/** Extends the uncontended phase if it has too few samples for a median or for a threshold. */
import { mergedHistogram, sampleCount, samplesFor } from '../record/histogram.js';
import { longestSamplingMs } from '../../rules/limits.js';
import type { Phase } from './round-spec.js';

/** Limit for all further rounds together, in ms. */
const mostAddedMs = 6000;

/**
 * Adds further rounds to the histogram `first`, until it has enough samples for a median or the limit is reached.
 * @param measureAgain Measures one more round. Resolves with null if that is not possible.
 */
export async function withEnoughSamples(
  first: Float64Array,
  windowMs: number,
  measureAgain: () => Promise<Float64Array | null>,
): Promise<Float64Array> {
  let all = first;
  for (let addedMs = windowMs; addedMs <= mostAddedMs && sampleCount(all) < samplesFor(0.5); addedMs += windowMs) {
    const more = await measureAgain();
    if (more === null) break;
    all = mergedHistogram([all, more]);
  }
  return all;
}

/**
 * Returns whether one set of workers must measure another round to reach its share of `leastSamples`.
 * @param samples The number of samples that each lock has after `rounds` rounds.
 */
export function needsRound(phase: Phase, repeat: number, rounds: number, samples: readonly number[]): boolean {
  if (rounds < phase.windows) return true;
  const { leastSamples = 0, generations, windowMs } = phase;
  const workerSets = generations * repeat;
  const hasTimeLeft = workerSets * (rounds + 1) * windowMs <= longestSamplingMs;
  return hasTimeLeft && samples.some((count) => count > 0 && count * workerSets < leastSamples);
}
