/** The result of one lock in one event. */
import { commandLine } from '../base/command-line.js';
import { LockbenchError, type BackendName, type FaultOutcome, type Prediction } from '../contract/index.js';
import { explainSystemError } from '../base/system-errors.js';
import type { EventName } from './event-names.js';

/** The results of a test case beyond its outcome. `src/reports/scorecard/vocabulary.ts` explains each term. */
export type TestCaseTerm = WaiterTerm | LostLockTerm | 'down' | 'still down' | 'down until TTL' | 'no timeout';
type WaiterTerm = 'handoff' | 'does not wait';
type LostLockTerm = 'aborted' | 'ABORTED LATE' | 'NOT ABORTED' | 'extend fails' | 'process exits';

export interface ScorecardCell {
  readonly fault: string;
  /** Marks the cell of an event. It never changes the exit code. */
  readonly event?: EventName;
  /** The rule that the lock has broken. Default: `overlap` */
  readonly rule?: string;
  readonly outcome: FaultOutcome | 'not decided' | 'not tested';
  readonly prediction: Prediction | null;
  /**
   * The longest time during which no client could get the lock, in ms. The median of several trials. Null if unknown.
   */
  readonly outageMs: number | null;
  /** The time after which the servers replace a silent primary or leader. Missing if they never do. */
  readonly timer?: { readonly backend: BackendName; readonly ms: number };
  /**
   * Number of reads and writes that the storage refused, because their fencing token was too old. Null if the test did
   * not run.
   */
  readonly refusedOperations: number | null;
  /** Number of benchmark runs in which the fault had an effect, or number of simulated test cases. */
  readonly trials: number;
  /** Number of benchmark runs with each result. Missing for simulated tests, which stop at the first failure. */
  readonly outcomes?: Readonly<Partial<Record<FaultOutcome, number>>>;
  /** Refines the outcome of a test case. */
  readonly term?: TestCaseTerm;
  /** The time that belongs to `term`, in ms. */
  readonly ms?: number;
  /** `term` and `ms` as text, such as "told after 0.9s". Only users' programs read it. */
  readonly words?: string;
  /** Says what the clients last did if the lock did not recover. */
  readonly symptom?: string;
  /** Explains why there is no clear result. Otherwise empty. */
  readonly why: string;
  /** True if an inconclusive run failed a check. A repeat that goes well does not clear it. */
  readonly hasFailedCheck?: true;
  readonly command: string;
  readonly folder: string | null;
  /** True if the result comes from a simulation. Missing if it comes from a benchmark in real time. */
  readonly simulated?: true;
  /** True if the test had a short outage, and this is the result of its repeat while no other test ran. */
  readonly alone?: true;
  /** The events of the test, one sentence each. Missing if the test did not run, or if a simulation found nothing. */
  readonly story?: readonly string[];
  /** True if the lock fails even without the injected fault. `command` then reproduces that failure. */
  readonly breaksWithoutFault?: true;
}

/** The fields of a cell that its records decide. */
export type Verdict = Pick<ScorecardCell, 'outcome'> & Partial<ScorecardCell>;

export const notDecided = (why: string): Verdict => ({ outcome: 'not decided', why });

export function isOpen({ outcome }: Verdict): boolean {
  return outcome === 'not decided' || outcome === 'not tested';
}

export function isGood({ outcome }: Verdict): boolean {
  return outcome === 'held' || outcome === 'refused';
}

/** Returns true if two clients never changed the same data. */
export const isSafe = (cell: Verdict): boolean => isGood(cell) || cell.outcome === 'no lock';

export const brokenAnyway = 'this lock breaks without any fault';
export const interrupted = 'the scorecard was interrupted';

/** Returns the error message and its hint, such as how to install a missing server. Rethrows unexpected errors. */
export function reasonOf(cause: unknown): string {
  const error = explainSystemError(cause);
  if (!(error instanceof LockbenchError)) throw error;
  const message = error.message.replace(/\.$/, '');
  // The ways to install a server can be a table, which does not fit into a sentence.
  const isMissing = error.code === 'NO_SERVER' || error.code === 'NO_REDIS';
  const hint = isMissing ? `To see how to get it: ${commandLine('doctor')}` : error.hint;
  return hint === '' ? message : `${message}. ${hint}`;
}

export function emptyCell(
  test: Pick<ScorecardCell, 'fault' | 'prediction' | 'command' | 'event'>,
  why: string,
): ScorecardCell {
  const { fault, prediction, command, event } = test;
  return {
    fault,
    ...(event && { event }),
    outcome: 'not tested',
    prediction,
    outageMs: null,
    refusedOperations: null,
    trials: 0,
    why,
    command,
    folder: null,
  };
}
