/**
 * Format of `against.json`, the result of comparing a lock with an older git revision (`compare --against`). The JSON
 * schema is in results/schema/against.schema.json.
 */
import type { TestedOn, Costs, Coverage, LockFinding, Replay, ThresholdResult } from '../../contract/index.js';
import type { PackageChange } from '../../contract/package-change.js';
import type { Growth } from '../../contract/growth.js';
import { type CpuChange, type HeldCpuChange, type JobsAtOnce, type ProbeChange } from '../../contract/probes.js';
import type { GrowthChange } from './growth-changes.js';
import type { CostChange } from './cost-changes.js';
import type { OverallVerdict } from './document.js';
import type { Metric } from './evaluate.js';
import type { EarlyEnd } from './stopping.js';
import type { GateAnswer } from '../../contract/gate-answer.js';

export const againstFile = 'against.json';
/** With `--accept real-time`, a slowdown in the benchmark on real servers does not fail the comparison. */
export const realTimeName = 'real-time';

/** The bugs found in one version of the lock, and its costs, such as round trips per acquire. */
export interface Version {
  /** Costs such as round trips and commands. Null if the lock cannot be simulated. */
  readonly costs: Costs | null;
  /** How the costs grow. Missing if the lock cannot be simulated. */
  readonly growth?: Growth;
  /** Names of the bugs that were found, except those that the user has accepted. */
  readonly mistakes: readonly string[];
  readonly coverage: Coverage | null;
  /** False if the search for bugs was inconclusive, for example because parts of the lock could not be tested. */
  readonly isDecided: boolean;
  /** True if that is because every probe of its protection of long jobs was disturbed. Missing otherwise. */
  readonly isProtectionUnknown?: true;
  /** True if the lock waits or retries by itself. Missing otherwise. */
  readonly waitsByItself?: true;
}

/** The bugs and costs of both versions. The result is deterministic if the lock can run in the simulator. */
export interface ExactPart {
  /** The version at the older git revision. Null if the lock is missing or does not work there. */
  readonly baseline: Version | null;
  /** Present if the older revision has the lock, but the lock could not run in the copy. Says what to do. */
  readonly baselineFailure?: { readonly hint: string };
  readonly candidate: Version;
  readonly costs: readonly CostChange[];
  /** The growths that the older version lacks. Missing unless both versions were counted. */
  readonly newGrowths?: readonly GrowthChange[];
  readonly newMistakes: readonly LockFinding[];
  /** Bugs that also exist at the older git revision. */
  readonly oldMistakes: readonly LockFinding[];
  readonly newNotes: readonly LockFinding[];
  readonly thresholds: readonly ThresholdResult[];
  /** `whyUntested` is null if both versions ran at the same servers. Missing without an old version. */
  readonly mixedVersions?: { readonly whyUntested: string | null };
}

export interface RealTimePart {
  readonly keys: 'free' | 'contended';
  readonly verdict: OverallVerdict;
  /** The reason why the comparison is invalid. Empty for a valid comparison. */
  readonly why: string;
  readonly metrics: readonly Metric[];
  /** The reason why the measurement did not use its whole budget. Absent if it did. */
  readonly earlyEnd?: EarlyEnd;
  /** How often two clients held the lock at the same time. */
  readonly violations: { readonly baseline: number; readonly candidate: number };
  /** The folder with compare.json. Null if nothing was measured. */
  readonly folder: string | null;
}

export interface AgainstDocument {
  readonly schemaVersion: 1;
  readonly kind: 'against';
  readonly strategy: string;
  readonly startedAt: string;
  readonly folder: string | null;
  readonly partial: boolean;
  readonly exitCode: number;
  /** Derived from the other fields when the document is stored. */
  readonly answer?: GateAnswer;
  readonly revision: {
    readonly name: string;
    /** The commit that was compared. For a branch, this is the commit that the work tree is built on. */
    readonly commit: string;
    /** The commit that the branch points to. Absent if it is the same as `commit`. */
    readonly tip?: string;
  };
  readonly workTree: { readonly commit: string | null; readonly hasChanges: boolean };
  /**
   * The reason why the older version was not tested, such as "main does not have lock.mjs yet". Null if it was tested.
   */
  readonly whyNoBaseline: string | null;
  /**
   * True if all files and packages are the same in both versions. The lock is then not tested, and its costs are counted
   * only for thresholds.
   */
  readonly isIdentical: boolean;
  /** The servers on which both versions ran. Null if they were not recorded. */
  readonly testedOn: TestedOn | null;
  readonly packages: readonly PackageChange[];
  /** The traffic of `--load FILE`, and the command that replays it in a benchmark. */
  readonly traffic?: { readonly replay: Replay; readonly benchmark: string };
  readonly accepted: readonly string[];
  readonly inconclusiveFails: boolean;
  readonly exact: ExactPart;
  /** Missing if the exact part has decided, or if no probe ran. */
  readonly probes?: readonly ProbeChange[];
  /** Missing without probes, and for a lock in another program. */
  readonly jobsAtOnce?: JobsAtOnce;
  /** Missing if the CPU time was not measured, for example with `--budget 0`. */
  readonly cpu?: CpuChange;
  /** Null if a version cannot hold many locks in one process. Missing unless `cpu` was measured and has passed. */
  readonly heldCpu?: HeldCpuChange | null;
  /** The lines of code that the change adds or alters, in the lock file and each file that a finding names. */
  readonly changedLines?: Readonly<Record<string, readonly number[]>>;
  /** Results of the benchmarks on real servers. Empty if the benchmarks were skipped, for example with `--budget 0`. */
  readonly realTime: readonly RealTimePart[];
}

export function isFailure(
  change: { readonly verdict: string; readonly isAccepted: boolean } | null | undefined,
): boolean {
  return change?.verdict === 'worse' && !change.isAccepted;
}

/**
 * Returns true if the old version left its waiters asleep. One client could then keep a contended key to itself, which
 * looks fast in a benchmark.
 */
export function wakesSooner({ probes = [] }: Pick<AgainstDocument, 'probes'>): boolean {
  return probes.some(({ name, verdict }) => name === 'cost.wakeUp' && verdict === 'better');
}

/** The fields that the comparison of a lock shares with that of an application test. */
export type RevisionDocument = Pick<
  AgainstDocument,
  | 'strategy'
  | 'startedAt'
  | 'folder'
  | 'partial'
  | 'exitCode'
  | 'answer'
  | 'revision'
  | 'workTree'
  | 'packages'
  | 'whyNoBaseline'
  | 'accepted'
  | 'isIdentical'
>;
