/**
 * Writes the two text formats of HdrHistogram: the interval log (`.hlog`, in ns) and the percentile distribution
 * (`.hgrm`, in us).
 */
import { curveNines } from '../../rules/percentile-curve.js';
import { decodeFromCompressedBase64, HistogramLogWriter, type Histogram } from 'hdr-histogram-js';
import { latencyNames, type EncodedHistogram, type LatencyName, type StoredHistograms } from '../../contract/index.js';

export interface TaggedHistogram {
  readonly strategy: string;
  readonly latency: LatencyName;
  readonly round: number;
  readonly startMs: number;
  readonly durationMs: number;
  readonly encoded: EncodedHistogram;
}

const counterBits = 64;
const nsPerMs = 1e6;
const nsPerUs = 1000;
/** Controls how many percentiles the output contains. 5 is the default of the HdrHistogram tools. */
const ticksPerHalfDistance = 5;

export function taggedHistograms(stored: readonly StoredHistograms[]): readonly TaggedHistogram[] {
  return stored.flatMap(({ strategy, round, startMs, durationMs, histograms }) =>
    latencyNames.map((latency) => ({
      strategy,
      latency,
      round,
      // The log format needs both times, so an unknown interval is written without a length.
      startMs: startMs ?? 0,
      durationMs: durationMs ?? 0,
      encoded: histograms[latency],
    })),
  );
}

/**
 * Returns the tag that names a histogram in the log file. Commas and spaces are replaced, because some tools split
 * lines at these characters.
 */
export function tagOf({ strategy, latency }: Pick<TaggedHistogram, 'strategy' | 'latency'>): string {
  return `${strategy.replace(/[\s,]+/g, ';')}/${latency}`;
}

/**
 * Returns the content of an HdrHistogram interval log (`.hlog`).
 * @param startedMs Start of the run, in ms since the Unix epoch.
 */
export function intervalLog(histograms: readonly TaggedHistogram[], startedMs: number, title: string): string {
  let text = '';
  const writer = new HistogramLogWriter((line) => {
    text += line;
  });
  writer.outputComment(`[${title}]`);
  writer.outputLogFormatVersion();
  writer.outputComment(`[StartTime: ${(startedMs / 1000).toFixed(3)} (seconds since epoch)]`);
  writer.outputLegend();
  for (const one of histograms) {
    const histogram = decoded(one.encoded);
    if (histogram.totalCount === 0) continue;
    histogram.tag = tagOf(one);
    const startS = one.startMs / 1000;
    writer.outputIntervalHistogram(histogram, startS, startS + one.durationMs / 1000, nsPerMs);
  }
  return text;
}

/** Merges the histograms, and returns their percentiles as text, in us. Returns null if nothing was recorded. */
export function percentileDistribution(encoded: readonly EncodedHistogram[]): string | null {
  return merged(encoded)?.outputPercentileDistribution(ticksPerHalfDistance, nsPerUs) ?? null;
}

/**
 * One point of a latency chart. `nines` is the percentile as a number of nines: 1 is 90 %, 2 is 99 % and 3 is 99.9 %.
 */
export interface CurvePoint {
  readonly nines: number;
  readonly us: number;
}

/**
 * Merges the histograms, and returns their percentiles for a chart. Returns an empty list if there are too few samples.
 */
export function percentileCurve(encoded: readonly EncodedHistogram[]): readonly CurvePoint[] {
  const histogram = merged(encoded);
  if (histogram === null) return [];
  return curveNines(histogram.totalCount).map((nines) => {
    return { nines, us: Math.max(1, histogram.getValueAtPercentile(100 * (1 - 10 ** -nines))) / nsPerUs };
  });
}

/** Returns the sum of all histograms, or null if nothing was recorded. */
function merged(encoded: readonly EncodedHistogram[]): Histogram | null {
  const [first, ...others] = encoded.map(decoded);
  if (first === undefined) return null;
  for (const other of others) first.add(other);
  return first.totalCount === 0 ? null : first;
}

function decoded({ hdr }: EncodedHistogram): Histogram {
  return decodeFromCompressedBase64(hdr, counterBits, false);
}
