/** The result of the fault `failover`. */

export const failoverKinds = ['crash', 'silent', 'planned'] as const;
export type FailoverKind = (typeof failoverKinds)[number];

/** Identifies one run of a lock under the fault `failover`. */
export interface FailoverRun {
  /** The label of the lock, without the kind of failover. */
  readonly lock: string;
  readonly how: FailoverKind;
  /** True if a managed endpoint closes its existing connections when it moves. Default: false */
  readonly closesConnections?: boolean;
}

/** All times are in ms since the failover began. */
export interface FailoverResult extends FailoverRun {
  readonly recovery: 'recovered' | 'no recovery' | 'not decided';
  /** True if the recovery is inconclusive because clients or servers were starved of CPU. Default: false */
  readonly wasStarved?: boolean;
  /** The time at which clients could find the new primary. Null if that did not happen in the run. */
  readonly serversReadyMs: number | null;
  /** The end of the last outage, or 0 without an outage. Null unless the lock has recovered. */
  readonly worksMs: number | null;
  readonly watchedMs: number;
  /** Time of the first acquire by the process that connected after the failover. Null if it never succeeded. */
  readonly newProcessMs: number | null;
  /** Number of processes from before the failover that still could not acquire a lock at the end. */
  readonly stuckProcesses: number;
  /** The last error of a stuck process. Null if there was none. */
  readonly lastError: string | null;
  /** Age of the oldest call that was still pending in a stuck process at the end. */
  readonly unansweredMs: number;
}
