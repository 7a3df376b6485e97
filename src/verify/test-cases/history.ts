/**
 * Types for the record of everything that happened in one test run, in simulated or in real time. All times are in ms
 * on one clock. Infinity means that an event has not happened yet.
 */
import type { LockError, Place } from '../../user-code/user-code.js';
import type { Crash } from './crash.js';
import type { TestCaseFault } from './test-case.js';

export interface StoredKey {
  readonly name: string;
  /** Null if the key never expires. */
  readonly expiresInMs: number | null;
}

/** Properties of the lock under test, mostly measured in trial runs before faults are injected. */
export interface LockProfile {
  /** The TTL that test clients request. One second, unless the lock enforces a longer lease. */
  readonly ttlMs: number;
  /** Time until the lock becomes free after its holder crashes. Never shorter than `ttlMs`. */
  readonly leaseMs: number;
  /** True if the lock honours the requested TTL, even one of several minutes. */
  readonly followsTtl: boolean;
  /** The Redis key for each lock name in the test. An entry is null if the lock has no fixed key. */
  readonly keys: readonly (string | null)[];
  /** True if the lock is held exactly while its key exists. False for a lock that stores its expiry in the value. */
  readonly showsLease: boolean;
  /**
   * Describes automatic lease renewal. Null if the lock does not renew.
   * - `everyMs`: the interval.
   * - `requests`: the signatures of the requests that renew.
   * - `lastsMs`: the time from the lock call to the end of the long job in the trial run.
   */
  readonly renewal: { readonly everyMs: number; readonly requests: readonly string[]; readonly lastsMs: number } | null;
  readonly canExtend: boolean;
  /** Number of extensions that the lock allows for a job. Missing unless a trial run has found a limit of 1 or 2. */
  readonly extensionLimit?: number | undefined;
  /** True if the lock has a `withLock` method that runs a callback, instead of `acquire` and `release`. */
  readonly runsJobs: boolean;
  readonly usesScripts: boolean;
  /** The step at which the first job of a new process starts, if nobody else wants the lock. */
  readonly firstJobStep?: number | undefined;
  /** Time in ms for which the lock stays held after a successful job. Zero if it is released at once. */
  readonly keptMs: number;
  /** Longest remaining TTL in ms among the keys that stay on the servers after a job. */
  readonly longestKeyMs: number;
  /** Number of independent servers that store the lock. `mayBeDown` of them may fail without blocking it. */
  readonly servers: number;
  readonly mayBeDown: number;
  /** True if each lock is stored on only one of the servers. Default: false */
  readonly isSharded?: boolean | undefined;
  /** Name of the server product in reports, such as "PostgreSQL". Default: Redis */
  readonly serverName?: string;
  /** True if the lock is free as soon as the connection of its holder has ended. Default: false */
  readonly endsWithConnection?: boolean;
  /** True if a connection pooler can map several connections to one database session. Default: false */
  readonly isBehindPooler?: boolean;
  /** True if each client runs as a separate external program. Default: false */
  readonly isProgram?: boolean;
  /** True if the adapter declares a leader election, whose leader may renew between jobs. Default: false */
  readonly isLeaderElection?: boolean;
}

/** One call of `withLock`, or one call of `acquire` together with its `release`. */
export interface Call {
  readonly client: string;
  readonly process: number;
  readonly lock: number;
  /** True for a final call after all faults, which checks that the lock can still be acquired. */
  readonly isLast: boolean;
  readonly calledMs: number;
  returnedMs: number;
  hasJob: boolean;
  error: LockError | null;
}

/** A falsy `extend`, or a throw from `extend`, from `release`, or from `withLock` after its job has succeeded. */
export interface FailedCall {
  readonly operation: 'extend' | 'release' | 'withLock';
  /** Time at which the call began. For `withLock`, the time at which its job ended. */
  readonly calledMs: number;
  readonly atMs: number;
  /** The falsy result as text. Null if the call threw `error`. */
  readonly result: string | null;
  readonly error: LockError | null;
}

export interface Job {
  readonly call: Call;
  readonly enteredMs: number;
  /** Time at which the job last stopped working. A job also stops during `extend`, and resumes only on success. */
  leftMs: number;
  hasFailed: boolean;
  /** True if the job has stopped early, because the lock has aborted the job's `AbortSignal`. */
  isAborted: boolean;
  readonly fence: bigint | null;
  /** The `acquire` result as text if it looks like a failure, such as `{ acquired: false }`. Otherwise null. */
  readonly doubtful: string | null;
  /** End of the lease as the lock has reported it. Infinity if it reports none. */
  readonly reportedMs: number;
  /** The calls of `extend` that have succeeded. */
  readonly extensions: { readonly calledMs: number; readonly returnedMs: number; readonly reportedMs: number }[];
  /** The first call for this job that failed. Null if there was none. */
  failure: FailedCall | null;
}

/** The effect of an injected fault on one request. For example, `hold-answer` delays the reply. */
export type Fate = 'refuse' | 'lose-command' | 'lose-answer' | 'go-silent' | 'die' | 'hold-command' | 'hold-answer';

export interface Sender {
  readonly client: string | null;
  readonly place: Place | null;
  /** Identifies the TCP connection that carried the request. Missing if a fault has dropped the request. */
  readonly connection?: number;
}

/** One or more commands that a client process sent to a server together. */
export interface Request {
  /** Time at which the request reached the server, or would have reached it without a fault. */
  readonly atMs: number;
  readonly process: number;
  readonly server: number;
  readonly commands: readonly (readonly string[])[];
  /** Identifies the kind of request: its command names and script hashes, without arguments. */
  readonly signature: string;
  readonly sender: Sender;
  fate: Fate | null;
  /** The server's replies, encoded in the Redis protocol. Empty if the server has not executed the request. */
  answers: readonly string[];
  executedMs: number;
  /** Whether a transaction is open after the answer. Only for PostgreSQL. */
  isInTransaction?: boolean;
}

/** The state of a lock's Redis key on one server. Each change of the key creates a new state. */
export interface KeyState {
  readonly atMs: number;
  readonly lock: number;
  readonly server: number;
  /** Time at which the key expires. Equal to `atMs` if it was deleted. */
  readonly endMs: number;
  /** The content of the key. Null if it was deleted. */
  readonly value: string | null;
  readonly change: 'taken' | 'overwritten' | 'extended' | 'shortened' | 'deleted';
  /** The request that changed the key. Null if the server changed the key itself, or if the request is unknown. */
  readonly request: Request | null;
  /** Number of the process that wrote the value. Null if unknown. */
  readonly owner: number | null;
  /**
   * The earlier write that took the key, which this change now affects. Null if the key did not exist, or if the sender
   * of that write may not have been its only owner.
   */
  readonly takenBy: KeyState | null;
  /** The arguments of `request` that the key now contains, and that are long enough to identify an owner. */
  readonly tokens: readonly string[];
}

/** A period in which a client process could not work normally, for example because it was paused or disconnected. */
export interface Impairment {
  readonly process: number;
  readonly fromMs: number;
  untilMs: number;
  /** The cause. `minority` means that some servers are unreachable, but enough remain for the lock to work. */
  readonly kind: 'pause' | 'connection' | 'silence' | 'slow' | 'server' | 'minority';
}

/** A client that was still waiting for the lock when the test ended. */
export interface Waiter {
  readonly call: Call;
  readonly sinceMs: number;
}

/** A point at which a fault can be injected: a command that reaches a server, or the start of a job. */
export interface Step {
  readonly process: number;
  readonly number: number;
  readonly atMs: number;
  /** The command that was sent. Null if this step is the start of a job. */
  readonly request: Request | null;
  /** The state of the key, followed by the activity of the process. Examples: "free asks", "own releases" */
  readonly situation: string;
}

/** Records that a real-time test moved the lock's stored timestamps back by years, to force a long lease to expire. */
export interface Aging {
  readonly atMs: number;
  /** The database row that stores the lock. Null if no such row was found. */
  row: {
    readonly table: string;
    /** The latest timestamp in the row before the change. -Infinity if the row had none. */
    readonly latestMs: number;
    /** True if the row contains no recent timestamp after the change. */
    readonly isOld: boolean;
  } | null;
}

export interface TestCaseHistory {
  readonly facts: LockProfile;
  readonly ttlMs: number;
  readonly isVirtual: boolean;
  readonly startMs: number;
  endMs: number;
  /** True if the test was stopped early, because it exceeded its work limit or was interrupted. */
  isCutShort: boolean;
  readonly calls: Call[];
  readonly jobs: Job[];
  readonly requests: Request[];
  /** The traffic with ZooKeeper or etcd in words, at the time of each reply. Only a trace reads it, and no rule. */
  readonly observed: { readonly process: number; readonly atMs: number; readonly text: string }[];
  /** All changes of the lock keys. Empty if `facts.showsLease` is false. */
  readonly keys: KeyState[];
  /** Like `keys`, but also recorded if `facts.showsLease` is false. Used only to explain failures. */
  readonly writes: KeyState[];
  /** In real time: the times at which a read has found the lock taken. A busy machine leaves gaps between them. */
  readonly seenTakenMs: number[];
  /** The last unexpected error reply to the setup of a connection, such as WRONGPASS. */
  handshakeError?: string;
  /** The time at which each process was launched, by process number. */
  readonly starts: Map<number, number>;
  readonly impairments: Impairment[];
  readonly deaths: { readonly process: number; readonly atMs: number; readonly error: Crash | null }[];
  readonly waiters: Waiter[];
  readonly steps: Step[];
  readonly agings: Aging[];
  /** The keys on the first server at the end. Only listed in virtual time, when a test case is recorded in detail. */
  leftKeys: readonly StoredKey[];
  /** The injected faults. The checks mostly use `impairments` instead. This list mainly serves to explain a failure. */
  readonly faults: (TestCaseFault & { readonly atMs: number; readonly server: number })[];
}

/** Returns the smallest number of servers that is more than half of them. */
export function majorityOf(servers: number): number {
  return Math.floor(servers / 2) + 1;
}

/** Returns the number of servers to which one acquire writes. */
export const copiesOf = ({ servers, isSharded }: LockProfile): number => (isSharded === true ? 1 : servers);

/**
 * Returns the time at which the lock key has expired on a majority of the servers, or on all shards.
 * @param ends The expiry time of the key on each server.
 */
export function freeMsOf(ends: readonly number[], isSharded = false): number {
  return isSharded ? Math.max(...ends) : ends.toSorted((a, b) => a - b)[majorityOf(ends.length) - 1]!;
}

/** Returns whether the test run recorded which process made each change to the lock's key. */
export function knowsWriters({ facts, isVirtual }: TestCaseHistory, lock: number): boolean {
  return isVirtual && facts.showsLease && facts.keys[lock] != null;
}

export function statesOn({ keys, facts }: TestCaseHistory, lock: number): readonly (readonly KeyState[])[] {
  return Array.from({ length: facts.servers }, (_, at) => keys.filter((one) => one.lock === lock && one.server === at));
}

/** A period in which the lock's keys block other clients from acquiring it. */
export interface TakenSpan {
  readonly fromMs: number;
  untilMs: number;
  /** The key change that freed the lock. Null if the lock expired or is still held. */
  endedBy: KeyState | null;
}

export function takenSpans({ keys, facts }: TestCaseHistory, lock: number): readonly TakenSpan[] {
  const ends = Array.from({ length: facts.servers }, () => -Infinity);
  const spans: TakenSpan[] = [];
  for (const state of keys) {
    if (state.lock !== lock) continue;
    ends[state.server] = state.endMs;
    const untilMs = Math.max(state.atMs, freeMsOf(ends, facts.isSharded));
    const last = spans.at(-1);
    if (last !== undefined && last.untilMs > state.atMs)
      Object.assign(last, { untilMs, endedBy: untilMs === state.atMs ? state : null });
    else if (untilMs > state.atMs) spans.push({ fromMs: state.atMs, untilMs, endedBy: null });
  }
  return spans;
}

/**
 * Returns the pauses, disconnections and other disturbances of a process between `fromMs` and `untilMs`.
 * @param process The process number, or null for all processes.
 */
export function impairmentsOf(
  history: TestCaseHistory,
  process: number | null,
  fromMs: number,
  untilMs: number,
): readonly Impairment[] {
  return history.impairments.filter(
    (one) => (process ?? one.process) === one.process && one.fromMs <= untilMs && one.untilMs >= fromMs,
  );
}

export function requestsOf(
  { requests }: TestCaseHistory,
  process: number,
  fromMs: number,
  untilMs: number,
): readonly Request[] {
  return requests.filter((one) => one.process === process && one.atMs >= fromMs && one.atMs <= untilMs);
}

/**
 * Returns what the sending process was doing when a request arrived. If it had several calls running, `releases` comes
 * before `works`, and `works` before `asks`. If it had none running, its last call counts.
 */
export function roleOf(history: TestCaseHistory, { process, atMs }: Request): 'starts' | 'asks' | 'works' | 'releases' {
  const calls = history.calls.filter((one) => one.process === process && one.calledMs <= atMs);
  const open = calls.filter(({ returnedMs }) => returnedMs >= atMs);
  const roles = (open.length > 0 ? open : calls.slice(-1)).map((call) => {
    const job = history.jobs.findLast((one) => one.call === call && one.enteredMs < atMs);
    return job === undefined ? 'asks' : job.leftMs <= atMs ? 'releases' : 'works';
  });
  return (['releases', 'works', 'asks'] as const).find((role) => roles.includes(role)) ?? 'starts';
}

export function hasError({ answers }: Request): boolean {
  return answers.some((answer) => answer.startsWith('-'));
}

/** Returns whether the client got an error or no reply for this request. */
export function hasFailed(request: Request): boolean {
  return hasError(request) || /^(refuse|lose-|go-silent)/.test(request.fate ?? '');
}

export function latest(times: readonly number[], otherwise = -Infinity): number {
  return times.reduce((one, other) => Math.max(one, other), otherwise);
}
