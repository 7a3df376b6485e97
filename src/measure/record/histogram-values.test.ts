/** Tests histograms and their summaries with values that are worked out by hand. */
import { decodeFromCompressedBase64 } from 'hdr-histogram-js';
import { describe, expect, it } from 'vitest';
import { encodeHistogram, summariseLatency } from './hdr.js';
import {
  bucketCount,
  bucketIndex,
  emptyHistogram,
  exactMaxNs,
  exactSumNs,
  highestNs,
  lowestInBucket,
  mergedHistogram,
  quantileNs,
  recordManyNs,
  recordNs,
  samplesFor,
  subtractHistogram,
} from './histogram.js';

const hourNs = 3600e9;
/** Buckets near one hour are 2^31 ns wide. */
const lastBucketNs = hourNs - (hourNs % 2 ** 31);

function histogramOf(values: readonly number[]): Float64Array {
  const counts = emptyHistogram();
  for (const ns of values) recordNs(counts, ns);
  return counts;
}

/** `buckets` has the counts by the lowest value of their bucket. */
function contentOf(counts: Float64Array) {
  const buckets: Record<number, number> = {};
  for (let i = 0; i < bucketCount; i += 1) if (counts[i] !== 0) buckets[lowestInBucket(i)] = counts[i];
  return { buckets, sum: exactSumNs(counts), max: exactMaxNs(counts) };
}

describe('a histogram', () => {
  it.each([
    [0, 0, 0],
    [1023, 1023, 1023],
    [2047, 2047, 2047],
    [2048, 2048, 2048],
    [2049, 2048, 2048],
    [2050, 2049, 2050],
    [4095, 3071, 4094],
    [4096, 3072, 4096],
    [4103, 3073, 4100],
    [hourNs, bucketCount - 1, lastBucketNs],
  ])('has %i ns in bucket %i, which begins at %i ns', (ns, index, lowestNs) => {
    expect([bucketIndex(ns), lowestInBucket(index)]).toEqual([index, lowestNs]);
  });

  it('rounds values for its buckets, but not for the sum and the maximum', () => {
    const counts = histogramOf([0, 7.5, 7.25, 7]);
    expect(contentOf(counts)).toEqual({ buckets: { 0: 1, 7: 2, 8: 1 }, sum: 21.75, max: 7.5 });
  });

  it('counts values above one hour in its last bucket', () => {
    const counts = histogramOf([hourNs, 2 * hourNs]);
    expect(contentOf(counts)).toEqual({ buckets: { [lastBucketNs]: 2 }, sum: 3 * hourNs, max: 2 * hourNs });
    expect(quantileNs(counts, 1)).toBe(lastBucketNs);
  });

  it('names a value that it refuses', () => expect(() => histogramOf([-0.25])).toThrow('this one is -0.25 ns'));

  it.each([0, 7.25, 7.5, 5001, 2 * highestNs])('records %d ns many times as if one by one', (ns) => {
    const counts = histogramOf([7]);
    recordManyNs(counts, ns, 4);
    expect(contentOf(counts)).toEqual(contentOf(histogramOf([7, ns, ns, ns, ns])));
  });

  it.each([
    { parts: [] },
    { parts: [[0], [], [0]] },
    { parts: [[0, 7.5], [7.5, 5000], [3]] },
    { parts: [[5], [2 * highestNs]] },
  ])('that is merged from $parts has all their values', ({ parts }) => {
    expect(contentOf(mergedHistogram(parts.map(histogramOf)))).toEqual(contentOf(histogramOf(parts.flat())));
  });

  it('minus its earlier state has the new values and their sum, but no maximum', () => {
    const now = histogramOf([5, 9, 0, 5, 20]);
    const difference = subtractHistogram(now, histogramOf([5, 9]));
    expect(contentOf(difference)).toEqual({ buckets: { 0: 1, 5: 1, 20: 1 }, sum: 25, max: 0 });
    expect(exactSumNs(now)).toBe(39);
  });

  it('has the lowest value that reaches a share of the samples as its quantile', () => {
    const counts = histogramOf([0, 20, 20, 4103]);
    expect([0.25, 0.26, 0.75, 0.76, 1].map((ratio) => quantileNs(counts, ratio))).toEqual([0, 20, 20, 4100, 4100]);
  });

  it('is encoded so that HdrHistogram reads its values with three digits', () => {
    const { hdr, ...exact } = encodeHistogram(histogramOf([0, 2047, 2047, 4101]));
    const decoded = decodeFromCompressedBase64(hdr, 64, false);
    expect(exact).toEqual({ sumNs: 8195, maxNs: 4101 });
    expect(decoded.totalCount).toBe(4);
    expect([25, 75, 100].map((percent) => decoded.getValueAtPercentile(percent))).toEqual([0, 2047, 4103]);
  });
});

describe('the summary of a histogram', () => {
  const noValues = { count: 0, mean: null, p50: null, p90: null, p95: null, p99: null, p999: null, max: null };

  function repeated(ns: number, count: number): Float64Array {
    const counts = emptyHistogram();
    recordManyNs(counts, ns, count);
    return counts;
  }

  it('has the mean, the percentiles and the maximum in microseconds', () => {
    const counts = histogramOf([1001]);
    for (let ns = 1; ns <= 2001; ns += 1) recordManyNs(counts, ns, 5);
    // The percentiles of these 10,006 samples have the ranks 5003, 9006, 9506, 9906 and 9996.
    expect(summariseLatency(counts)).toEqual({
      count: 10_006,
      mean: 1.001,
      p50: 1.001,
      p90: 1.801,
      p95: 1.901,
      p99: 1.981,
      p999: 1.999,
      max: 2.001,
    });
  });

  it('has no values without samples', () => expect(summariseLatency(emptyHistogram())).toEqual(noValues));

  it('needs one sample for the mean and the maximum', () => {
    expect(summariseLatency(histogramOf([4101]))).toEqual({ ...noValues, count: 1, mean: 4.101, max: 4.101 });
    expect(samplesFor(1)).toBe(1);
  });

  it.each([
    ['p50', 20, 0.5],
    ['p90', 100, 0.9],
    ['p95', 200, 0.95],
    ['p99', 1000, 0.99],
    ['p999', 10_000, 0.999],
  ] as const)('has a %s from %i samples on', (name, count, ratio) => {
    expect(samplesFor(ratio)).toBe(count);
    expect(summariseLatency(repeated(2000, count))[name]).toBe(2);
    expect(summariseLatency(repeated(2000, count - 1))[name]).toBeNull();
  });

  it('has no percentile above the maximum, although the bucket ends later', () => {
    expect(summariseLatency(repeated(4101, 20)).p50).toBe(4.101);
  });

  it('works with more samples than 32 bits can count', () => {
    expect(summariseLatency(repeated(2000, 2 ** 33))).toMatchObject({ count: 2 ** 33, mean: 2, p50: 2 });
  });

  it('uses calculated samples for its values, but does not count them', () => {
    const counts = mergedHistogram([repeated(1000, 20), repeated(2000, 80)]);
    expect(summariseLatency(counts, 80)).toEqual({ ...noValues, count: 20, mean: 1.8, p50: 2, max: 2 });
    expect(summariseLatency(counts, 100)).toEqual(noValues);
  });
});
