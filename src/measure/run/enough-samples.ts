/** Extends a short measurement of a free lock that has too few samples for a median, for example on a busy machine. */
import { mergedHistogram, sampleCount, samplesFor } from '../record/histogram.js';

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
