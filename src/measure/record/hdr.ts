import { build, encodeIntoCompressedBase64, type Histogram } from 'hdr-histogram-js';
import type { EncodedHistogram, LatencySummary } from '../../contract/index.js';
import {
  bucketCount,
  exactMaxNs,
  exactSumNs,
  highestNs,
  lowestInBucket,
  minSamplesAbove,
  significantDigits,
} from './histogram.js';
import { percentileNames, percentiles, type PercentileName } from '../../contract/latency.js';

export function toHdr(counts: Float64Array): Histogram {
  const hdr = build({
    bitBucketSize: 64,
    autoResize: false,
    lowestDiscernibleValue: 1,
    highestTrackableValue: highestNs,
    numberOfSignificantValueDigits: significantDigits,
  });
  for (let i = 0; i < bucketCount; i += 1) {
    const count = counts[i];
    if (count > 0) hdr.recordValueWithCount(lowestInBucket(i), count);
  }
  return hdr;
}

/**
 * Encodes a histogram for a result file. The exact sum and maximum are separate fields, because the HdrHistogram format
 * does not contain them.
 */
export function encodeHistogram(counts: Float64Array): EncodedHistogram {
  return { sumNs: exactSumNs(counts), maxNs: exactMaxNs(counts), hdr: encodeIntoCompressedBase64(toHdr(counts)) };
}

/** @param added Number of samples that were calculated. They count neither in `count` nor for a percentile's minimum. */
export function summariseLatency(counts: Float64Array, added = 0): LatencySummary {
  const hdr = toHdr(counts);
  const count = hdr.totalCount - added;
  const us = (ns: number): number => ns / 1000;
  const percentile = (percent: number): number | null =>
    count * (1 - percent / 100) >= minSamplesAbove - 1e-6
      ? us(Math.min(hdr.getValueAtPercentile(percent), exactMaxNs(counts)))
      : null;
  const entries = percentileNames.map((name) => [name, percentile(percentiles[name])]);
  return {
    count,
    mean: count === 0 ? null : us(exactSumNs(counts) / hdr.totalCount),
    ...(Object.fromEntries(entries) as Record<PercentileName, number | null>),
    max: count === 0 ? null : us(exactMaxNs(counts)),
  };
}
