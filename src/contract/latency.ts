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
}
