/** Latencies in microseconds. A percentile is null if there are too few samples. */
export interface LatencySummary {
  readonly count: number;
  readonly mean: number | null;
  readonly p50: number | null;
  readonly p90: number | null;
  /** Missing in results of older versions. */
  readonly p95?: number | null;
  readonly p99: number | null;
  readonly p999: number | null;
  readonly max: number | null;
  /** The statistics that are only lower bounds, because requests were unfinished or starved. Missing if there is none. */
  readonly atLeast?: readonly ('mean' | 'p50' | 'p90' | 'p95' | 'p99' | 'p999' | 'max')[];
}
