/** The result of a load test of an app's calls. See docs/load-test.md. */
import type { LatencySummary } from './latency.js';
import type { Requests, SeriesPoint } from './requests.js';

/**
 * The average time of a call in microseconds, by what it did. Each moment counts for the first part that applies. A
 * part is null if lockbench could not see it.
 */
export interface CallParts {
  readonly lockWait: number | null;
  readonly poolWait: number | null;
  readonly holding: number | null;
  readonly database: number | null;
  readonly rest: number;
}

export interface CallFigures {
  readonly name: string;
  /** The time from the start of a call to its end. Includes calls that threw, or had not ended. */
  readonly timeUs: LatencySummary;
  readonly partsUs: CallParts;
  /** The call's share of the mix, by its weight. Results of older versions lack this field and the next four. */
  readonly share?: number;
  readonly requests?: Requests;
  /** The time from the planned start of a call to its end. */
  readonly responseUs?: LatencySummary;
  /** Calls per second that have succeeded. */
  readonly throughputHz?: number;
  readonly series?: readonly SeriesPoint[];
  /** Number of calls that threw, or answered a status of 500 or more. */
  readonly errors: number;
  /** The message of the first error. Null if there was none. */
  readonly firstError: string | null;
  /** Number of calls that had not ended some seconds after the run. */
  readonly unfinished: number;
  /** Number of calls that asked for a lock, and ended without it. */
  readonly refused: number;
}

export interface LockFigures {
  /** Such as `order:*`, `advisory lock *` or `orders *`. */
  readonly pattern: string;
  readonly server: 'redis' | 'postgres';
  readonly holdUs: LatencySummary;
  /** The shortest TTL. Null if the lock has none. */
  readonly ttlMs: number | null;
  /** Number of calls whose lease ended while they held the lock, and the longest time that one of them held it. */
  readonly overruns: number;
  readonly longestOverrunUs: number | null;
  readonly renewals: number;
  /** Number of calls that ended without releasing the lock. On PostgreSQL: whose unlock returned false. */
  readonly unreleased?: number;
}

export interface KeyFigures {
  readonly key: string;
  readonly server: LockFigures['server'];
  /** The names of the calls that asked for this key. Missing in results of older versions. */
  readonly calls?: readonly string[];
  /** The share of all calls that asked for this key, and its share of all time spent waiting for locks. */
  readonly askedRatio: number;
  readonly waitRatio: number;
  /** The share of the run in which it was held. */
  readonly busyRatio: number;
  /** Calls per second that the key can carry. Null if it had several holders at once, or none. */
  readonly mostHz: number | null;
}

/** The connections to PostgreSQL, as the server has listed them several times per second. Both counts are averages. */
export interface SessionFigures {
  /** Connections that run a statement, or have an open transaction. */
  readonly inUse: number;
  /** Connections that wait for a lock of any kind, such as a row that another transaction has updated. */
  readonly blocked: number;
  /** The statement that was blocked most often, without its values. Null if none was. */
  readonly statement: string | null;
}

export interface CallsLoad {
  readonly calls: readonly CallFigures[];
  readonly locks: readonly LockFigures[];
  readonly hottestKeys: readonly KeyFigures[];
  /** The pool for which calls waited longest. `size` is for one worker. Null if no pool was seen. */
  readonly pool: { readonly library: string; readonly size: number | null } | null;
  /** Missing if the app does not use PostgreSQL. */
  readonly sessions?: SessionFigures;
  /** What could not be recognised, in sentences without a full stop. */
  readonly leftOut: readonly string[];
}
