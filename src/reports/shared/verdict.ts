/** The verdict of a report. Its kind says where the report shows it. */
import { exitCodes } from '../../contract/index.js';
import type { Status } from './status.js';

/** `undecided` is an exit code of 0 with a part that was not tested, or with a caveat. */
export type Outcome = 'passed' | 'failed' | 'not valid' | 'undecided';

export type PageVerdict = StatusVerdict | LoadTestVerdict | PlainVerdict;

/** Every format starts with the status, and keeps the blocks in their given order. */
export interface StatusVerdict {
  readonly kind: 'status';
  readonly outcome: Outcome;
  readonly status: Status;
}

/** HTML and Markdown start with the overview. A terminal starts with the page's answer, and prints the ending last. */
export interface LoadTestVerdict {
  readonly kind: 'load-test';
  readonly outcome: Outcome;
  /** The problem to show as `WARN (exit 0)`. Null if there is none. */
  readonly warning: string | null;
  readonly overview: Overview;
  /** Null for a report of several runs, which has no exit code of its own. */
  readonly ending: Ending | null;
}

/** The report starts with the page's answer, which the outcome only colours. */
export interface PlainVerdict {
  readonly kind: 'plain';
  readonly outcome: Outcome;
}

/** The result of a load test, for a reader who has not seen the command. */
export interface Overview {
  /** Names the locks. */
  readonly title: string;
  readonly status: Status;
  /** At most three. */
  readonly conclusions: readonly string[];
  /** The warnings about a crash, which are as prominent as the conclusions. */
  readonly risks: readonly string[];
  /** One line that describes the load. Empty if only the tables do. */
  readonly load: readonly string[];
  /** True if the status says that the results are incomplete. */
  readonly isAboutPartial: boolean;
  /** The limits of the conclusions. */
  readonly caveats: readonly string[];
  /** The statements after the third conclusion. They follow the first chart, and are never folded. */
  readonly more: readonly string[];
}

export interface Ending {
  /** The answer of a sweep. Empty for a single run. */
  readonly conclusions: readonly string[];
  /** The verdict with the exit code. */
  readonly exitLine: string;
}

export function outcomeOf(exitCode: number, isDecided: boolean): Outcome {
  switch (exitCode) {
    case exitCodes.ok:
      return isDecided ? 'passed' : 'undecided';
    case exitCodes.threshold:
    case exitCodes.violation:
      return 'failed';
    default:
      return 'not valid';
  }
}

export function statusVerdict(status: Status, isDecided: boolean): StatusVerdict {
  return { kind: 'status', status, outcome: outcomeOf(status.exitCode, isDecided) };
}

/** Returns the outcome whose colour the verdict gets. A warning looks like an inconclusive result, never like a pass. */
export function shownOutcomeOf(verdict: PageVerdict): Outcome {
  if (verdict.kind === 'status' && verdict.status.verdict === 'WARN') return 'undecided';
  if (verdict.kind === 'load-test' && verdict.warning !== null) return 'undecided';
  return verdict.outcome;
}
