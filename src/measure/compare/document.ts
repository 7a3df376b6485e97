/**
 * Format of the result file `compare.json`. Other programs read this file, so increase `compareSchemaVersion` if the
 * meaning of a field changes.
 */
import { exitCodes, type Environment, type LockFinding } from '../../contract/index.js';
import type { ChangeVerdict, Floor, Metric, MetricName } from './evaluate.js';
import type { OperationCounts } from './exact.js';
import type { WorkerSetResults } from './worker-set.js';
import type { Noise } from './noise.js';
import type { ComparePlan, MeasurementSchedule, Side } from './plan.js';
import type { EarlyEnd } from './stopping.js';
import { looksTenfoldSlower } from './tenfold.js';

export const compareSchemaVersion = 2;

export type OverallVerdict = ChangeVerdict | 'invalid';

export interface Confirmation {
  /** Metrics in which the candidate was worse than the baseline in the first measurement. */
  readonly alarmed: readonly MetricName[];
  readonly confirmed: boolean;
  /** Number of worker sets that the confirmation run used. Each set consists of newly started workers. */
  readonly generations: number;
  readonly metrics: readonly Metric[];
}

/** The result of searching the candidate for bugs. */
export interface BugCheck {
  readonly newMistakes: readonly LockFinding[];
  /** Bugs that the baseline has too. */
  readonly oldMistakes: readonly LockFinding[];
  /** The reason why the search has no result. Null if it has one. */
  readonly whyUndecided: string | null;
}

export interface CompareDocument {
  readonly schemaVersion: typeof compareSchemaVersion;
  readonly kind: 'compare' | 'calibrate';
  readonly seed: number;
  readonly startedAt: string;
  readonly folder: string | null;
  readonly partial: boolean;
  readonly exitCode: number;
  /** True with the option `--inconclusive fail`. The command then also fails if the result is not clear. */
  readonly inconclusiveFails: boolean;
  readonly verdict: OverallVerdict;
  /** Reasons why the comparison is not valid. Empty if it is valid. */
  readonly invalid: readonly string[];
  readonly plan: ComparePlan;
  readonly design: MeasurementSchedule;
  /** With `--against`: the reason why there are fewer `generations` than `design` allows. */
  readonly earlyEnd?: EarlyEnd;
  readonly sharedServers: boolean;
  readonly floor: Floor;
  readonly metrics: readonly Metric[];
  readonly exact: OperationCounts;
  /** Missing if the candidate was not searched for bugs. */
  readonly bugs?: BugCheck;
  readonly noise: Noise;
  readonly confirmation: Confirmation | null;
  readonly warnings: readonly string[];
  readonly clientOptions: Readonly<Record<Side, Readonly<Record<string, unknown>>>>;
  readonly environment: Environment;
  readonly generations: readonly WorkerSetResults[];
  /** Results of the second measurement, which is made only if the candidate seems to be slower. Otherwise empty. */
  readonly confirming: readonly WorkerSetResults[];
}

export interface Ending {
  readonly verdict: OverallVerdict;
  readonly candidateViolations: number;
  readonly bugs?: BugCheck | null;
  /** Default: none */
  readonly metrics?: readonly Metric[];
  /** Exit code to return if the comparison was interrupted, for example with Ctrl+C. Null if it was not interrupted. */
  readonly interrupted: number | null;
  readonly inconclusiveFails: boolean;
}

/** Returns the exit code of a comparison. Bugs in the baseline are ignored, because the candidate may fix them. */
export function exitCodeOf(ending: Ending): number {
  const { verdict, candidateViolations, bugs, metrics = [], interrupted, inconclusiveFails } = ending;
  if (interrupted !== null) return interrupted;
  if (candidateViolations > 0 || bugs?.newMistakes.length) return exitCodes.violation;
  if (verdict === 'invalid') return exitCodes.invalid;
  const isOpen = verdict === 'inconclusive' || bugs?.whyUndecided != null;
  if (verdict === 'regression' || (isOpen && inconclusiveFails)) return exitCodes.threshold;
  return verdict === 'inconclusive' && looksTenfoldSlower(metrics) ? exitCodes.invalid : exitCodes.ok;
}
