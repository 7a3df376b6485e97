/**
 * Result types of `lockbench simulate`, which tests a lock in many short test cases with injected faults. The type
 * `TestCaseTrace` describes one test case and its trace.
 */
import type { Scene } from './scene.js';

/**
 * Categories of failures that every lock should survive. Each fault in `src/verify/test-cases/faults.ts` has a category.
 * - none: nothing fails, but clients compete for the lock, and a process may be paused briefly
 * - long-jobs: some jobs take longer than the TTL
 * - failed-jobs: some jobs throw an exception
 * - paused: a process is paused, for example by garbage collection
 * - slow-answers: a command or its reply arrives late
 * - lost-command, lost-answer: a connection breaks before or after the server has executed a command
 * - silent-connection: a connection stops working without an error on either side
 * - dead-process: a process dies between two commands
 * - different-clocks: the clocks of the processes differ
 * - restart: the server restarts. It keeps its data, but not its connections and loaded scripts
 * Do not change the order, because `TestCaseTrace.number` is derived from the position in this list.
 */
export const troubles = [
  'none',
  'long-jobs',
  'failed-jobs',
  'paused',
  'slow-answers',
  'lost-command',
  'lost-answer',
  'silent-connection',
  'dead-process',
  'different-clocks',
  'restart',
] as const;

/**
 * Categories of failures that break most locks. They are injected only if the user requests them with `--fault`.
 * - pause-acquire: a client reads the server's reply only after its lease has ended
 * - pause-before-write: a client writes its result only after its lease has ended
 * - restart-empty, delayed-restart: a server restarts without its data, immediately or after all leases have ended
 * - all-restart-late: like delayed-restart, but all servers restart
 * - power-loss: a server restarts without the changes of the last 0.5 s
 * - flushall: the server loses its data
 * - clock-jump: the clock of the server jumps forward by twice the TTL
 * - clock-drift: the clocks of all servers run 10 % too fast
 * - silent-server: the server stops responding for some time, and then executes all commands that have arrived
 * - cut-off: a process cannot reach one server for some time
 * - promote-lagging, promote-current: a replica takes over, without the newest changes or with all of them
 */
export const severeTroubles = [
  'pause-acquire',
  'pause-before-write',
  'restart-empty',
  'delayed-restart',
  'all-restart-late',
  'power-loss',
  'flushall',
  'clock-jump',
  'clock-drift',
  'silent-server',
  'cut-off',
  'promote-lagging',
  'promote-current',
] as const;
export type Trouble = (typeof troubles | typeof severeTroubles)[number] | 'server-errors' | 'partition';

/**
 * The kind of bug that a test case has revealed in a lock.
 * - overlap: two clients held the lock at the same time, although no lease had ended
 * - granted-late: a client acquired a lock whose lease had already ended
 * - late-write: a client wrote its result after the next client had acquired the lock
 * - fence-not-growing: a fencing token was not greater than the one before
 * - renewal-stops: a lock that extends its lease stopped doing so while the job was running
 * - renewal-too-rare: the lock extends its lease, but only a long time after the lease has ended
 * - renewal-goes-on: the lock is still extended after all jobs have ended or failed
 * - crashes: an error that nobody handles ended a process, for example because a connection broke
 * - stuck: a client never returned from a call of the lock, after a connection broke
 * - never-granted: a client waited forever, although the lock was free and no connection broke
 * - never-returns: a call went on forever after its job, although the server replied
 * - locked-out: all later calls of a process were refused, although the lock was free
 * - blocks-itself: failed attempts left their keys behind, so that nobody acquired the lock until they expired
 * - wrong-unit: the lock uses the TTL as seconds
 * - lost-script: nobody acquires the lock any more after a server has forgotten its scripts
 * - never-expires: the lock stays forever, although nobody holds it
 * - call-fails: `extend`, `release` or `withLock` failed without a fault, early in a lease
 */
export type TraceBug =
  | 'overlap'
  | 'granted-late'
  | 'late-write'
  | 'fence-not-growing'
  | 'renewal-stops'
  | 'renewal-too-rare'
  | 'renewal-goes-on'
  | 'never-granted'
  | 'never-returns'
  | 'locked-out'
  | 'crashes'
  | 'stuck'
  | 'wrong-unit'
  | 'lost-script'
  | 'blocks-itself'
  | 'never-expires'
  | 'call-fails';

/**
 * The reason why two clients held the lock at the same time.
 * - not-refused: the second client began its job, although the servers still stored the first client's lock
 * - released-early: the first client released the lock while its job was running
 */
export type OverlapCause = 'not-refused' | 'released-early';

export interface TraceEvent {
  /**
   * The kind of event.
   * - trouble: an injected failure
   * - client: something happens to a client, such as acquiring the lock
   * - command: a client sends a command
   * - refusal: the storage rejects a write, because its fencing token is too old
   */
  readonly kind: 'trouble' | 'client' | 'command' | 'refusal';
  /** Time in ms since the start of the test case. */
  readonly atMs: number;
  /** Describes the event in one sentence. */
  readonly text: string;
  /** Line number in the user's code that sent the command. Null if unknown. */
  readonly line: number | null;
  /** Name of the source file that contains `line`. Default: the file that exports the lock */
  readonly file?: string;
  /** Index into `TestCaseTrace.lanes`. Missing for a lock. */
  readonly lane?: number;
}

export interface TestCaseTrace {
  /** Number of the failure category. Pass this number as the option `story` to rerun all tests of the category. */
  readonly number: number;
  /** The test case, encoded as a string without spaces. Pass it as the option `story` to replay the test case. */
  readonly text: string;
  readonly trouble: Trouble;
  readonly mistake: TraceBug | null;
  /**
   * The reason why two clients held the lock at the same time. Missing for reasons that `OverlapCause` does not list.
   */
  readonly cause?: OverlapCause;
  /**
   * Number of writes that the storage rejected, because their fencing tokens were too old. Missing if there were none.
   */
  readonly refusedWrites?: number;
  readonly events: readonly TraceEvent[];
  /** The heads of the columns in an application test, such as "A: pay". Missing for a lock. */
  readonly lanes?: readonly string[];
  /** Number of steps that an application test does not show. Missing for a lock. */
  readonly stepsLeftOut?: number;
  /** Data for the animated timeline in HTML reports. Missing if the events were not recorded. */
  readonly drawing?: Omit<Scene, 'steps'>;
}

/** Warnings. They do not count as bugs, because the lock stays safe and becomes available again. */
const minorBugs: ReadonlySet<TraceBug | null> = new Set(['crashes', 'stuck', 'blocks-itself'] as const);

/** Returns whether the test case revealed a bug in the lock. Warnings (`minorBugs`) do not count. */
export function isBreak(testCase: Pick<TestCaseTrace, 'mistake'> | null): boolean {
  return testCase !== null && testCase.mistake !== null && !minorBugs.has(testCase.mistake);
}
