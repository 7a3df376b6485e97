/**
 * Latency histograms in shared memory, with the bucket layout of HdrHistogram (3 significant digits, 1 ns to 1 hour).
 * Recording a value allocates no memory.
 */

export const significantDigits = 3;
export const highestNs = 3_600_000_000_000;
const subBuckets = 2048;
const halfMagnitude = 10;

const view = new Float64Array(1);
const words = new Uint32Array(view.buffer);

/** Returns the index of the bucket for a latency. `ns` must be a whole number from 0 to `highestNs`. */
export function bucketIndex(ns: number): number {
  if (ns < subBuckets) return ns;
  view[0] = ns;
  // The exponent and the first ten fraction bits of the floating-point number give the index of the bucket.
  return (words[1] >>> (20 - halfMagnitude)) - ((1023 + halfMagnitude - 1) << halfMagnitude);
}

export const bucketCount = bucketIndex(highestNs) + 1;

/** Each histogram array ends with two extra elements: the exact sum and the exact maximum of all values. */
const extras = 2;
export const histogramLength = bucketCount + extras;

/**
 * Adds a latency to a histogram. Latencies above `highestNs` go to the last bucket. Throws if the latency is NaN or
 * negative.
 */
export function recordNs(counts: Float64Array, ns: number): void {
  if (!(ns >= 0)) throw new RangeError(`a latency must not be negative, but this one is ${ns} ns`);
  const value = ns > highestNs ? highestNs : Math.round(ns);
  counts[bucketIndex(value)] += 1;
  counts[bucketCount] += ns;
  if (ns > counts[bucketCount + 1]) counts[bucketCount + 1] = ns;
}

/** Adds the same latency `count` times. `count` must be at least 1. */
export function recordManyNs(counts: Float64Array, ns: number, count: number): void {
  recordNs(counts, ns);
  counts[bucketIndex(Math.min(highestNs, Math.round(ns)))] += count - 1;
  counts[bucketCount] += (count - 1) * ns;
}

/** A percentile is reported only if at least this many values are above it. */
export const minSamplesAbove = 10;

export function emptyHistogram(): Float64Array {
  return new Float64Array(histogramLength);
}

/** Adds `from` to `to`. Skips the buckets above the maximum of `from`, because these buckets are empty. */
export function addHistogram(to: Float64Array, from: Float64Array): void {
  const maxNs = exactMaxNs(from);
  const last = bucketIndex(Math.min(Math.round(maxNs), highestNs));
  for (let i = 0; i <= last; i += 1) to[i] += from[i];
  to[bucketCount] += from[bucketCount];
  to[bucketCount + 1] = Math.max(to[bucketCount + 1], maxNs);
}

export function mergedHistogram(parts: readonly Float64Array[]): Float64Array {
  const sum = emptyHistogram();
  for (const part of parts) addHistogram(sum, part);
  return sum;
}

/**
 * Returns the histogram `now` minus the histogram `before`. The maximum of the result is unknown, so it is set to 0.
 */
export function subtractHistogram(now: Float64Array, before: Float64Array): Float64Array {
  const out = new Float64Array(histogramLength);
  for (let i = 0; i <= bucketCount; i += 1) out[i] = now[i] - before[i];
  return out;
}

export function sampleCount(counts: Float64Array): number {
  let total = 0;
  for (let i = 0; i < bucketCount; i += 1) total += counts[i];
  return total;
}

export function exactSumNs(counts: Float64Array): number {
  return counts[bucketCount];
}

export function exactMaxNs(counts: Float64Array): number {
  return counts[bucketCount + 1];
}

/**
 * Returns a quantile in ns. For example, `ratio` 0.99 gives the 99th percentile. Returns null if the histogram is
 * empty.
 */
export function quantileNs(counts: Float64Array, ratio: number): number | null {
  const total = sampleCount(counts);
  if (total === 0) return null;
  let seen = 0;
  for (let i = 0; i < bucketCount; i += 1) {
    seen += counts[i];
    if (seen > 0 && seen >= ratio * total) return lowestInBucket(i);
  }
  return null;
}

/** Returns the lowest value of a bucket, in ns. */
export function lowestInBucket(index: number): number {
  if (index < subBuckets) return index;
  const bucket = (index >> halfMagnitude) - 1;
  return (index - (bucket << halfMagnitude)) * 2 ** bucket;
}

/** Returns the minimum number of samples for a quantile, such as 1000 for `ratio` 0.99. The maximum (1) needs one. */
export function samplesFor(ratio: number): number {
  return ratio === 1 ? 1 : Math.round(minSamplesAbove / (1 - ratio));
}
