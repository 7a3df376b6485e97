/** The outcomes of a run's requests. A request is one acquire including its retries, or one application call. */

/** Counts the requests whose planned start was in the measurement. The four outcomes add up to `asked`. */
export interface Requests {
  readonly asked: number;
  readonly succeeded: number;
  /** The lock stayed busy until the request stopped waiting. */
  readonly gaveUp: number;
  /** The request ended with an error, or the servers did not reply in time. */
  readonly failed: number;
  /** The request was still pending, or had not been sent, a few seconds after the run. */
  readonly open: number;
  /** The part of `succeeded` that ended more than 2 s after the measurement. Missing if 0. */
  readonly overdue?: number;
}

/**
 * Checks the reported waits against Little's law. They cover only requests that began in the measurement, so they miss
 * a client that starves from the warm-up on.
 */
export interface WaitCheck {
  /** Total time in ms that all requests waited during the measurement, whenever they began. */
  readonly waitingMs: number;
  /** Sum of the reported waits, in ms. In a long run, it is close to `waitingMs`. */
  readonly reportedMs: number;
  /** The part of `reportedMs` that belongs to unfinished requests. */
  readonly unfinishedMs: number;
  /** Number of warm-up requests that waited for at least a quarter of their round. */
  readonly carriedOver: number;
  /** The total and the longest wait of those requests, in ms. An unfinished one counts as lasting until `--wait`. */
  readonly carriedOverMs: number;
  readonly longestCarriedOverMs: number;
  /** Number of those requests that were still waiting after the drain. */
  readonly unfinishedCarriedOver: number;
  /** True if the reported waits explain less than half of `waitingMs`, because of such requests. */
  readonly isUnderstated: boolean;
  /** A `--duration` in ms that outlasts `--wait` three times. Missing unless the waits are understated and it is longer. */
  readonly suggestedDurationMs?: number;
}

/** The requests that a closed loop would have sent during outages, had it kept its earlier rate. */
export interface UnsentRequests {
  readonly count: number;
  /** Number of these requests that would have failed, as the real ones did. */
  readonly failed: number;
  /** Number of these requests that would still have waited at the end. */
  readonly open: number;
  /**
   * Number of real failures in excess of the earlier rate. A client that fails fast sends more requests than before.
   */
  readonly surplus: number;
}

/**
 * A period in which clients request the lock and nobody acquires it. Waiting behind a healthy holder is contention, and
 * does not count.
 */
export interface MeasuredOutage {
  readonly round: number;
  /** Time in ms since the start of the round. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** False if the lock had not recovered at the end of the round. */
  readonly hasEnded: boolean;
  /**
   * The number of keys that a crashed or stalled holder blocked. The times are those of the key that was blocked for
   * longest. Missing if nobody acquired any key.
   */
  readonly blockedKeys?: number;
}

/** The clients whose commands failed or got no reply, while other clients kept acquiring locks. */
export interface CutOffClients {
  readonly clients: number;
  /** The longest time in ms for which one worker was cut off. */
  readonly ms: number;
}

/** The requests whose planned start was in one time interval. Their times count from that start. */
export interface PlannedRequests extends Requests {
  /** The shortest, the average and the longest time. Null if no request was planned. */
  readonly minUs: number | null;
  readonly meanUs: number | null;
  readonly maxUs: number | null;
  /** Number of requests of this and of earlier intervals that had not ended at the end of this one. */
  readonly backlog: number;
}

export type Bottleneck = 'generator' | 'server' | 'machine' | 'lock' | 'unknown';

export interface SeriesPoint {
  /** End of the time interval that this data point describes, in ms since the start of the measurement. */
  readonly tMs: number;
  /** Number of requests that succeeded in this interval, whenever they had begun. */
  readonly grants: number;
  /** Null if the planned starts are not known. All fields then count a request at its end. */
  readonly planned: PlannedRequests | null;
  /** The requests that ended without a lock in this interval, whenever they had begun. Null if not counted. */
  readonly ended: Pick<Requests, 'gaveUp' | 'failed'> | null;
  /** Target request rate per second, from the option `--rate`. Missing without this option. */
  readonly wantedHz?: number;
  /** Number of the `planned` requests that gave up or failed. Null if not counted. */
  readonly failed: number | null;
  /** Number of failed commands plus errors that the lock threw. Null if not counted. */
  readonly errors: number | null;
  /** Percentiles of the `planned` requests. Intervals with too few samples are combined, and then have the same values. */
  readonly p50Us: number | null;
  readonly p90Us: number | null;
  readonly p99Us: number | null;
  readonly limitedBy: Bottleneck | null;
  readonly violations: number;
  /**
   * Time of the first violation in this interval, in ms since the start of the measurement. Null if there was no
   * violation.
   */
  readonly violationMs: number | null;
}
