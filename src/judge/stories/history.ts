/**
 * Everything that happened in one story. Virtual time and real time write the same history. All times are in ms on one
 * clock. A time that has not come yet is Infinity.
 */
import type { LockError, Place } from '../../base/user-code/user-code.js';

/** The behaviour of a lock when nothing goes wrong. */
export interface LockFacts {
  /** The TTL that stories ask for. It is longer than a second if the lock has a lease of its own. */
  readonly ttlMs: number;
  /** Time until the lock of a dead client is free. Never shorter than `ttlMs`. */
  readonly leaseMs: number;
  /** True if the lock also keeps a TTL of several minutes. */
  readonly followsTtl: boolean;
  /** The key of each lock name. Null if it has none, or another one for each call. */
  readonly keys: readonly (string | null)[];
  /** False if the lock can be free although its key exists, for example because its value has the expiry. */
  readonly showsLease: boolean;
  /** Null if the lock does not extend its lease by itself. `requests`: the signatures of its renewals. */
  readonly renewal: { readonly everyMs: number; readonly requests: readonly string[] } | null;
  readonly canExtend: boolean;
  /** True if the lock runs the job itself (`withLock`). */
  readonly runsJobs: boolean;
  readonly usesScripts: boolean;
  /** Time for which the lock stays after a job that ends well. */
  readonly keptMs: number;
  /** Time after which all keys that have an expiry are gone. */
  readonly longestKeyMs: number;
  /** Number of servers that decide about the lock, and how many of them may be down. */
  readonly servers: number;
  readonly mayBeDown: number;
  /** Name of the servers in sentences, such as "PostgreSQL". Default: Redis */
  readonly serverName?: string;
  /** True if the lock is free as soon as the connection of its holder has ended. Default: false */
  readonly endsWithConnection?: boolean;
  /** True if several connections can share one session of the server. Default: false */
  readonly isBehindPooler?: boolean;
  /** True if each client is a program of its own. Default: false */
  readonly isProgram?: boolean;
}

/** One call of `withLock`, or one call of `acquire` together with its `release`. */
export interface Call {
  readonly client: string;
  readonly process: number;
  readonly lock: number;
  /** True for a call after the last fault, which only shows what was left behind. */
  readonly isLast: boolean;
  readonly calledMs: number;
  returnedMs: number;
  hasJob: boolean;
  error: LockError | null;
}

export interface Job {
  readonly call: Call;
  readonly enteredMs: number;
  /** A job does not work while it waits for `extend`. If that call fails, the job has ended before it. */
  leftMs: number;
  hasFailed: boolean;
  readonly fence: bigint | null;
  /** The result of `acquire`, if it may be meant as "busy". */
  readonly doubtful: string | null;
  /** End of the lease as the lock has reported it. Infinity if it reports none. */
  readonly reportedMs: number;
  /** The calls of `extend` that have succeeded. */
  readonly extensions: { readonly calledMs: number; readonly returnedMs: number; readonly reportedMs: number }[];
}

/** The effect of a fault on a request. */
export type Fate = 'refuse' | 'lose-command' | 'lose-answer' | 'go-silent' | 'die' | 'hold-command' | 'hold-answer';

export interface Sender {
  readonly client: string | null;
  readonly place: Place | null;
  /** Number of the connection. Only in real time. */
  readonly connection?: number;
}

/** Commands that a process has sent together. */
export interface Request {
  /** Time at which the request has reached the server, or would have reached it without a fault. */
  readonly atMs: number;
  readonly process: number;
  readonly server: number;
  readonly commands: readonly (readonly string[])[];
  /** The names of the commands and scripts, without their arguments. */
  readonly signature: string;
  readonly sender: Sender;
  fate: Fate | null;
  /** In the Redis protocol. Empty if the server has not executed the request. */
  answers: readonly string[];
  executedMs: number;
  /** Whether a transaction is open after the answer. Only for PostgreSQL. */
  isInTransaction?: boolean;
}

/** The state of the key of a lock on one server, from a change until the next one. */
export interface KeyState {
  readonly atMs: number;
  readonly lock: number;
  readonly server: number;
  /** Time at which the key expires. Equal to `atMs` if it was deleted. */
  readonly endMs: number;
  readonly change: 'taken' | 'overwritten' | 'extended' | 'shortened' | 'deleted';
  /** Null if the server has changed the key, or if the sender is unknown. */
  readonly request: Request | null;
  /** The process that has written the value. Null if unknown. */
  readonly owner: number | null;
}

/** A time in which a process could not do what it wanted. */
export interface Impairment {
  readonly process: number;
  readonly fromMs: number;
  untilMs: number;
  /** minority: only servers that the lock does not need are away. */
  readonly kind: 'pause' | 'connection' | 'silence' | 'slow' | 'server' | 'minority';
}

/** A client that has asked for the lock, and has not got it by the end of the story. */
export interface Waiter {
  readonly call: Call;
  readonly sinceMs: number;
}

/** A place in a story at which a fault can happen. */
export interface Step {
  readonly process: number;
  readonly number: number;
  readonly atMs: number;
  /** Null for the start of a job. */
  readonly request: Request | null;
  /** Says what the clients of the process are doing, and who has the key. */
  readonly situation: string;
}

/** A moment in real time at which lockbench has moved the times in the stored data of the lock back by years. */
export interface Aging {
  readonly atMs: number;
  /** Null if the lock is not known to be a row of a table. */
  row: {
    readonly table: string;
    /** The latest time that the row had. -Infinity if it had none. */
    readonly latestMs: number;
    /** True if the row has no current time any more. */
    readonly isOld: boolean;
  } | null;
}

export interface History {
  readonly facts: LockFacts;
  readonly ttlMs: number;
  readonly isVirtual: boolean;
  readonly startMs: number;
  endMs: number;
  /** True if the story was ended early, because it took too much work. */
  isCutShort: boolean;
  readonly calls: Call[];
  readonly jobs: Job[];
  readonly requests: Request[];
  /** Empty if the keys do not show the lease. */
  readonly keys: KeyState[];
  /** All states of the keys, for the explanation. */
  readonly writes: KeyState[];
  /** The time at which each process has begun to start. */
  readonly starts: Map<number, number>;
  readonly impairments: Impairment[];
  readonly deaths: { readonly process: number; readonly atMs: number; readonly error: LockError | null }[];
  readonly waiters: Waiter[];
  readonly steps: Step[];
  readonly agings: Aging[];
  /** Only for the explanation. The judge does not read it. */
  readonly faults: {
    readonly atMs: number;
    readonly kind: string;
    readonly process: number;
    readonly server: number;
    readonly forMs: number;
  }[];
}

/** Returns the smallest number of servers that is more than half of them. */
export function majorityOf(servers: number): number {
  return Math.floor(servers / 2) + 1;
}

/** Returns when a majority of the servers has forgotten a lock. `ends`: the end of its key on each server. */
export function freeMsOf(ends: readonly number[]): number {
  return ends.length === 1 ? ends[0]! : ends.toSorted((a, b) => a - b)[majorityOf(ends.length) - 1]!;
}

/** Returns whether the history shows which process has changed the key of a lock. */
export function knowsWriters({ facts, isVirtual }: History, lock: number): boolean {
  return isVirtual && facts.showsLease && facts.keys[lock] != null;
}

export function statesOn({ keys, facts }: History, lock: number): readonly (readonly KeyState[])[] {
  return Array.from({ length: facts.servers }, (_, at) => keys.filter((one) => one.lock === lock && one.server === at));
}

/** A time in which the keys of a lock let nobody else get it. */
export interface TakenSpan {
  readonly fromMs: number;
  untilMs: number;
  /** The change that has ended the span. Null if the lock has expired, or is still taken. */
  endedBy: KeyState | null;
}

export function takenSpans({ keys, facts }: History, lock: number): readonly TakenSpan[] {
  const ends = Array.from({ length: facts.servers }, () => -Infinity);
  const spans: TakenSpan[] = [];
  for (const state of keys) {
    if (state.lock !== lock) continue;
    ends[state.server] = state.endMs;
    const untilMs = Math.max(state.atMs, freeMsOf(ends));
    const last = spans.at(-1);
    if (last !== undefined && last.untilMs > state.atMs)
      Object.assign(last, { untilMs, endedBy: untilMs === state.atMs ? state : null });
    else if (untilMs > state.atMs) spans.push({ fromMs: state.atMs, untilMs, endedBy: null });
  }
  return spans;
}

/** Returns the impairments that overlap a time. `process`: null for those of all processes. */
export function impairmentsOf(
  history: History,
  process: number | null,
  fromMs: number,
  untilMs: number,
): readonly Impairment[] {
  return history.impairments.filter(
    (one) => (process ?? one.process) === one.process && one.fromMs <= untilMs && one.untilMs >= fromMs,
  );
}

export function requestsOf(
  { requests }: History,
  process: number,
  fromMs: number,
  untilMs: number,
): readonly Request[] {
  return requests.filter((one) => one.process === process && one.atMs >= fromMs && one.atMs <= untilMs);
}

export function hasError({ answers }: Request): boolean {
  return answers.some((answer) => answer.startsWith('-'));
}

/** Returns whether the client has got an error in place of the answer, or no answer. */
export function hasFailed(request: Request): boolean {
  return hasError(request) || /^(refuse|lose-|go-silent)/.test(request.fate ?? '');
}

export function latest(times: readonly number[], otherwise = -Infinity): number {
  return times.reduce((one, other) => Math.max(one, other), otherwise);
}
