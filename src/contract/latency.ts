/**
 * The percentiles that lockbench calculates, each with its percentage. The metrics, the thresholds and the lower bounds
 * all follow from this table.
 */
export const percentiles = { p50: 50, p90: 90, p95: 95, p99: 99, p999: 99.9 } as const;
export type PercentileName = keyof typeof percentiles;
export const percentileNames = Object.keys(percentiles) as readonly PercentileName[];

/** All statistics of a latency except its number of samples. */
export const timeStatistics = ['mean', ...percentileNames, 'max'] as const;

/** Latencies in microseconds. A percentile is null if there are too few samples, or if it was not recorded. */
export interface LatencySummary extends Readonly<Record<PercentileName, number | null>> {
  readonly count: number;
  readonly mean: number | null;
  readonly max: number | null;
  /** The statistics that are only lower bounds, because requests were unfinished or starved. Missing if there is none. */
  readonly atLeast?: readonly (typeof timeStatistics)[number][];
}
