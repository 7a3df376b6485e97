/**
 * Format of the result file `compare.json`. Other programs read this file, so increase `compareSchemaVersion` if the
 * meaning of a field changes.
 */
import type { Environment, LockFinding } from '../../contract/index.js';
import type { ChangeVerdict, Floor, Metric, MetricName } from './evaluate.js';
import type { OperationCounts } from './exact.js';
import type { WorkerSetResults } from './worker-set.js';
import type { Noise } from './noise.js';
import type { ComparePlan, MeasurementSchedule, Side } from './plan.js';
import type { EarlyEnd } from './stopping.js';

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
