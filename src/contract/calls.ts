/** The file in which users name the calls of their app, and the result of testing these calls. See docs/calls.md. */

/** Stands for something outside the app, such as a mail or a payment. Resolves with `reply`. */
export type Effect = <Reply = undefined>(name: string, reply?: Reply) => Promise<Reply>;

export interface CallContext<Given = unknown> {
  /** The order, account or other thing that the call is about. It is one of the `ids` of `setup`. */
  readonly id: number;
  /** A number from 0 that differs between calls that run concurrently. */
  readonly caller: number;
  /** A copy of the result of `setup`. */
  readonly given: Given;
  readonly effect: Effect;
}

export interface CallPlan {
  readonly name: string;
  readonly id: number;
}

export interface CallsOutcome<Given = unknown> {
  /** The names of all effects, in the order in which they happened. */
  readonly effects: readonly string[];
  /** The result of each call, by `caller`. A call that has thrown has the result `{ error: message }`. */
  readonly answers: readonly unknown[];
  /** The calls that have run, by `caller`. */
  readonly calls: readonly CallPlan[];
  readonly given: Given;
}

interface SetupContext {
  readonly ids: readonly number[];
  /** True before a load test, whose data must last for many calls. False before a search, which makes only a few. */
  readonly isLoadTest: boolean;
}

/** The default export of an application test. */
export interface Calls<Given = unknown> {
  /** Creates the rows and keys that the calls need. It runs once, after `--sql`. */
  setup?(context: SetupContext): Given | Promise<Given>;
  /** The operations of the app. A test of jobs alone needs none. */
  readonly calls?: Readonly<Record<string, (context: CallContext<Given>) => unknown>>;
  /**
   * Handlers that the simulation does not find by itself. Each does one round of its work, after a call and in each
   * process.
   */
  readonly jobs?: Readonly<Record<string, () => unknown>>;
  /** How often a load test makes each call, such as `{ read: 9, pay: 1 }`. Default for each call: 1 */
  readonly weights?: Readonly<Record<string, number>>;
  /** Throws if the outcome is wrong. */
  check?(context: CallsOutcome<Given>): unknown;
  /** Tables, columns, keys, effects and fields of results that are not compared, such as `orders.attempts`. */
  readonly ignore?: readonly string[];
}

/** What an application test has covered. */
export interface CallsCoverage {
  /** The calls that hold one connection of a pool while they ask it for another. Missing if there are none. */
  readonly secondConnections?: readonly { readonly name: string; readonly place: string | null }[];
  /** The names of the calls. Empty in a test of jobs alone. */
  readonly names: readonly string[];
  /** Counts the pairs of calls. The same pair counts again in the other order, with two ids, and in one process. */
  readonly pairs: readonly [played: number, all: number];
  /** Counts the interleavings with up to two context switches: how many were run, and how many the simulation knows. */
  readonly orders: readonly [played: number, known: number];
  /** Number of calls in the largest burst. 0 if no burst was run. */
  readonly crowd: number;
  /** Number of requests that the app has sent in all test cases. */
  readonly requests: number;
  /** Columns, keys and fields that differ from run to run or are ignored, and keys that change no later call. */
  readonly notCompared: readonly string[];
  /** The differences that a rule allows, also those that are asked as questions. Default: none */
  readonly excused?: readonly IgnoredDifference[];
  /** Work that the simulation has seen, but not tested, such as that of a background worker. */
  readonly notTested: readonly string[];
  /** The handlers whose jobs have run in test cases. Default: none */
  readonly jobs?: readonly string[];
  /** The calls that have thrown or returned a status of 500 in every test case, with their error. Default: none */
  readonly alwaysThrowing?: readonly { readonly name: string; readonly error: string }[];
  /** The pairs of calls that use the same table or key, but that a limit has left without an order. Default: none */
  readonly pairsLeftOut?: readonly (readonly string[])[];
  /** The parts that the simulation has not finished, for example because its time was up. Default: none */
  readonly unfinished?: readonly ('crowds' | 'faults')[];
  /** The reason why the simulation has no verdict. Missing if it has one. */
  readonly whyUndecided?: string;
}

/** How an app acquires and releases one kind of lock on Redis. A command is its name, or the SHA-1 of its script. */
export interface RedisLockKind {
  /** The names of the keys, such as `order:*`. */
  readonly pattern: string;
  readonly take: string;
  /** The form of the reply to a successful `take`. */
  readonly success: 'none' | 'negative' | 'some';
  readonly release: string;
  /** Null if the key does not expire, or if the command names its TTL. */
  readonly ttlMs: number | null;
  /** True if the script locks each of its keys. Default: only the first one */
  readonly isOfAllKeys?: boolean;
}

/** What the workers of a load test get from `setup`, and from the quiet run. */
export interface CallsRun {
  readonly given: unknown;
  readonly locks: readonly RedisLockKind[];
  /** The address of each server. The workers reach the server of `backend` through their own endpoint. */
  readonly urls: Readonly<Partial<Record<'redis' | 'postgres', string>>>;
  /** The error of the run that should have learned `locks`. Null if that run has succeeded. */
  readonly whyUnlearned: string | null;
  /** The reason why the calls do not behave as in production. Null if none is known. */
  readonly whyUndecided: string | null;
  /** A temporary folder that all processes of the app share. */
  readonly folder: string;
}

/** A difference between concurrent and sequential calls that is not a bug. See docs/calls-rules.md. */
export interface IgnoredDifference {
  readonly rule:
    | 'refusal'
    | 'expiry'
    | 'time-stamp'
    | 'only-at-once'
    | 'leftover'
    | 'list-order'
    | 'cache'
    | 'unread-key'
    | 'other-answer';
  readonly what: string;
  /** The entries for `ignore` that name this difference. Missing if it has none. */
  readonly ignore?: readonly string[];
}
