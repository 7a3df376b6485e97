/** The result of running an application test under load. See docs/calls-load.md. */
import type { LatencySummary } from './latency.js';
import type { LockFinding } from './lock-test.js';
import type { Requests, SeriesPoint } from './requests.js';

/**
 * Breakdown of a call's mean duration, in microseconds. Time that fits several parts is attributed to the first one. A
 * part is null if lockbench could not observe it.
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
  /** Duration of a call. Includes calls that threw or did not finish. */
  readonly timeUs: LatencySummary;
  readonly partsUs: CallParts;
  /** The call's share of the mix, by its weight. This field and the next four are null if they were not recorded. */
  readonly share: number | null;
  readonly requests: Requests | null;
  /** The time from the planned start of a call to its end. */
  readonly responseUs: LatencySummary | null;
  /** Calls per second that have succeeded. */
  readonly throughputHz: number | null;
  readonly series: readonly SeriesPoint[] | null;
  /** Number of calls that threw, or returned a status of 500 or higher. */
  readonly errors: number;
  /** The message of the first error. Null if there was none. */
  readonly firstError: string | null;
  /** Number of calls that were still running a few seconds after the run. */
  readonly unfinished: number;
  /** Number of calls that requested a lock, and finished without acquiring it. */
  readonly refused: number;
}

export interface LockFigures {
  /** Such as `order:*`, `advisory lock *` or `orders *`. */
  readonly pattern: string;
  readonly server: 'redis' | 'postgres';
  readonly holdUs: LatencySummary;
  /** The shortest TTL. Null if the lock has none. */
  readonly ttlMs: number | null;
  /** Number of calls whose lease expired while they held the lock. `longestOverrunUs` is their longest hold time. */
  readonly overruns: number;
  readonly longestOverrunUs: number | null;
  readonly renewals: number;
  /** Number of calls that ended without releasing the lock. On PostgreSQL: whose unlock returned false. */
  readonly unreleased?: number;
}

export interface KeyFigures {
  readonly key: string;
  readonly server: LockFigures['server'];
  /** The names of the calls that requested this key. Null if they were not recorded. */
  readonly calls: readonly string[] | null;
  /** Fraction of all calls that requested this key. `waitRatio` is the key's fraction of the total lock wait. */
  readonly askedRatio: number;
  readonly waitRatio: number;
  /** Fraction of the run during which the key was held. */
  readonly busyRatio: number;
  /** Calls per second that the key can sustain. Null if it had concurrent holders, or was never held. */
  readonly mostHz: number | null;
}

/** PostgreSQL connections, sampled from the server several times per second. Both counts are means. */
export interface SessionFigures {
  /** Connections that run a statement, or have an open transaction. */
  readonly inUse: number;
  /** Connections that wait for a lock of any kind, such as a row that another transaction has updated. */
  readonly blocked: number;
  /** The statement that was blocked most often, without its values. Null if none was. */
  readonly statement: string | null;
}

/** An SQL statement of the calls. Its time lasts from the request to the reply, so it includes waits for locks. */
export interface StatementFigures {
  /** The start of the statement, without its values. */
  readonly text: string;
  /** The first line that sent it, such as `orders.js:12`. A package's line if the stack has none of the app, or null. */
  readonly place: string | null;
  readonly count: number;
  readonly meanUs: number;
  /** Its fraction of the time of all statements. */
  readonly timeRatio: number;
}

/** What some of the calls returned or threw. Values that vary from call to call appear as `…`, and secrets are masked. */
export interface CallResult {
  readonly text: string;
  /** Fraction of the sampled calls with this result. */
  readonly ratio: number;
}

export interface CallResults {
  /** Number of calls in the sample. */
  readonly sampled: number;
  /** Up to ten results, the most frequent one first. */
  readonly frequent: readonly CallResult[];
}

export interface AppServer {
  readonly backend: 'redis' | 'postgres';
  /** True if `--latency` delayed this server. */
  readonly isDelayed: boolean;
  /** True if this server syncs each write to disk before it replies. */
  readonly hasFsync: boolean;
}

/** The result of the simulation that runs before application tests are compared. */
export interface AppTest {
  readonly findings: readonly LockFinding[];
  /** The reason why the simulation has no verdict. Null if it has one. */
  readonly whyUntested: string | null;
  /** The parts that the simulation left out, such as "120 of 400 interleavings". */
  readonly skipped: readonly string[];
}

export interface CallsLoad {
  readonly calls: readonly CallFigures[];
  /** Missing unless the run compared application tests. */
  readonly results?: CallResults;
  /** Null if they were not recorded. */
  readonly servers: readonly AppServer[] | null;
  readonly locks: readonly LockFigures[];
  readonly hottestKeys: readonly KeyFigures[];
  /** The pool for which calls waited longest. `size` is for one worker. Null if no pool was seen. */
  readonly pool: { readonly library: string; readonly size: number | null } | null;
  /** Missing if the app does not use PostgreSQL. */
  readonly sessions?: SessionFigures;
  /** Up to five statements, the one with the most time in total first. Missing if none was timed. */
  readonly statements?: readonly StatementFigures[];
  /** What lockbench could not recognise and therefore skipped, as sentences without a full stop. */
  readonly leftOut: readonly string[];
}
