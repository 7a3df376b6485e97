/** The warnings of a benchmark, as data. `src/measure/metrics/warnings/sentences.ts` turns them into text. */

type NoValues = Readonly<Record<string, never>>;
type Text = { readonly text: string };

/** The values of each warning, by its code. A share is a number from 0 to 1. */
export interface WarningValues {
  /** `isRecurring` is true if a similar outage had ended before. Default: false */
  'not-recovered': { readonly isRecurring?: true };
  'lease-outlasted': { readonly share: number | null };
  'requests-failed': { readonly share: number | null };
  'uncontended-failed': { readonly share: number };
  starved: { readonly starved: number; readonly clients: number; readonly isPerRound: boolean };
  'cpu-growing': { readonly factor: number };
  'heap-growing': { readonly bytes: number };
  'waits-understated': NoValues;
  'code-threw': { readonly count: number; readonly errors: readonly string[]; readonly places: readonly string[] };

  'exclusion-untested': { readonly reason: string | null };
  'recovery-untested': NoValues;
  'data-unchecked': { readonly design: string; readonly wasSimulationTried: boolean };
  'simulation-warning': { readonly names: readonly string[] };

  'generator-saturated': NoValues;
  'releases-dropped': { readonly dropped: number; readonly pending: number };
  'connection-per-acquire': { readonly perAcquire: number };
  'key-idle': { readonly share: number; readonly key: number; readonly waiting: number };
  'uneven-shares': { readonly jain: number | null };
  'same-holder': { readonly share: number };
  'local-handoffs': { readonly share: number };
  'retry-ignored': NoValues;
  'latency-not-between-servers': NoValues;
  'cpu-contention': { readonly busyShare: number | null; readonly coreWaitShare: number | null };
  'server-saturated': NoValues;
  'event-loop-lag': { readonly p99Us: number | null };
  'unsteady-warmup': { readonly warmupMs: number | null };
  'late-starts': { readonly p50Us: number | null };
  'server-unreachable': { readonly servers: readonly string[] };

  'rate-not-reached': { readonly dueHz: number | null; readonly achievedHz: number | null };
  'no-acquires': NoValues;
  'not-measured': { readonly part: 'lock' | 'file' | 'contended phase' };
  'never-renewed': { readonly everyMs: number };
  'lease-too-short': { readonly leaseMs: number; readonly isRenewed: boolean };
  'server-too-far': {
    /** Counted from 1. */
    readonly servers: readonly number[];
    readonly timeoutMs: number;
    readonly option: string;
    readonly hasZones: boolean;
  };
  'records-missing': Text;
  'blocked-effect': Text;
  incident: Text;
  setup: Text;
  stored: Text;
}

export type WarningCode = keyof WarningValues;

export type Warning<Code extends WarningCode = WarningCode> = {
  [C in Code]: {
    readonly code: C;
    /** The label of a lock or an application test. Null if the warning is about the whole run. */
    readonly lock: string | null;
    readonly values: WarningValues[C];
  };
}[Code];

export type RunStatus = 'PASS' | 'WARN' | 'FAIL' | 'INCONCLUSIVE';

export type AssessedWarning = Warning & {
  /** True if this warning keeps a run that exits with 0 from being a PASS. */
  readonly affectsStatus: boolean;
  /** For people. Programs should read the code and the values. */
  readonly message: string;
};

/** The one status of a benchmark or a sweep, which every report format prints. */
export interface ResultAssessment {
  readonly status: RunStatus;
  readonly warnings: readonly AssessedWarning[];
}
