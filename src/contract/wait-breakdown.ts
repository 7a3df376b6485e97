/** Where the mean wait of the successful requests went, in microseconds. The four parts add up to that mean. */
export interface WaitBreakdown {
  /** Number of successful requests. Requests that failed or were still open are left out. */
  readonly requests: number;
  /** The job of an earlier request was running on the key. */
  readonly queuedUs: number;
  /** The job of a later request was running on the key. */
  readonly overtakenUs: number;
  /** No job was running on the key: retry delays, round trips, or a key that was not released. */
  readonly noJobUs: number;
  /** With `--rate`, the request was due but had not been sent, usually because all clients were busy. */
  readonly notSentUs: number;
}

/** The load on the servers during the contended or custom load. */
export interface ServerLoad {
  /** CPU use of the busiest server, where 1 is one core. Null if it was not measured. */
  readonly cpuRatio: number | null;
  /** The most client connections seen on one server, without lockbench's own. Null if they were not counted. */
  readonly peakConnections: number | null;
  /** The connections that the lock opened in place of closed ones. Missing if lockbench saw none. */
  readonly reconnects?: { readonly count: number; readonly acquires: number };
}
