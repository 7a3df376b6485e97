/** Extends an uncontended measurement that has too few samples for a median or for a threshold. */
import { mergedHistogram, sampleCount, samplesFor } from '../record/histogram.js';
import type { Measurement } from '../../contract/index.js';
import { longestSamplingMs } from '../../rules/limits.js';

/** Limit for the further windows together, in ms. */
const mostAddedMs = 6000;

/**
 * Adds further windows to the histogram `first`, until it has enough samples for a median or the limit is reached.
 * @param measureAgain Measures one more window. Resolves with null if that is not possible.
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
 * Returns whether one set of workers must measure another window to reach its share of `leastSamples`.
 * @param samples The number of samples that each lock has after `windows` windows.
 */
export function needsWindow(
  measurement: Measurement,
  repeat: number,
  windows: number,
  samples: readonly number[],
): boolean {
  if (windows < measurement.windows) return true;
  const { leastSamples = 0, generations, windowMs } = measurement;
  const workerSets = generations * repeat;
  const hasTimeLeft = workerSets * (windows + 1) * windowMs <= longestSamplingMs;
  return hasTimeLeft && samples.some((count) => count > 0 && count * workerSets < leastSamples);
}
