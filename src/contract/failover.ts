/** The result of the fault `failover`. */

export const failoverKinds = ['crash', 'silent', 'planned'] as const;
export type FailoverKind = (typeof failoverKinds)[number];

/** Identifies one run of a lock under the fault `failover`. */
export interface FailoverRun {
  /** The label of the lock, without the kind of failover. */
  readonly lock: string;
  readonly how: FailoverKind;
  /** True if a hosted address closes its old connections when it moves. Default: false */
  readonly closesConnections?: boolean;
}

/** All times are in ms since the failover began. */
export interface FailoverResult extends FailoverRun {
  readonly recovery: 'recovered' | 'no recovery' | 'not decided';
  /** True if the recovery is not decided because clients or servers got too little CPU time. Default: false */
  readonly wasStarved?: boolean;
  /** The time at which clients could find the new primary. Null if that did not happen in the run. */
  readonly serversReadyMs: number | null;
  /** The end of the last outage, or 0 without an outage. Null unless the lock has recovered. */
  readonly worksMs: number | null;
  readonly watchedMs: number;
  /** The first grant of the process that connected after the switch. Null if it got none. */
  readonly newProcessMs: number | null;
  /** Number of processes from before the switch that got no lock at the end. */
  readonly stuckProcesses: number;
  /** The last error of a stuck process. Null if there was none. */
  readonly lastError: string | null;
  /** The longest time for which a call of a stuck process had not returned at the end. */
  readonly unansweredMs: number;
}
