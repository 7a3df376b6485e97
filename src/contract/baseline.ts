/** The comparison of a run with a stored one (`compare --baseline results/RUN`). */
import type { CostName } from './costs.js';
import type { GateAnswer } from './gate-answer.js';

export interface CountChange {
  /** `roundTripsPerGrant` is the sum of the acquire and release round trips. */
  readonly name: 'acquireRoundTrips' | 'releaseRoundTrips' | 'roundTripsPerGrant' | 'commandsPerGrant';
  /** The name to pass to `--accept` to allow this change. */
  readonly cost: CostName;
  readonly baseline: number | null;
  readonly candidate: number | null;
  readonly verdict: 'worse' | 'accepted' | 'better' | 'same' | 'unknown';
}

export interface CostChange {
  readonly name: CostName;
  /** Cost of the old version, averaged over all random seeds. Null if the cost was not counted. */
  readonly baseline: number | null;
  readonly candidate: number | null;
  readonly verdict: 'worse' | 'better' | 'same' | 'unknown';
  readonly isAccepted: boolean;
}

export type StoredTime = 'freeLockUs' | 'meanWaitUs' | 'throughputHz';

export interface OptionChange {
  /** An option of the command, such as `--retry`, or of the lock, such as `fanout`. */
  readonly option: string;
  readonly baseline: string;
  readonly candidate: string;
}

export interface StoredBaseline {
  /** The verdict for all compared locks. Missing in `further`. */
  readonly answer?: GateAnswer;
  /** With two stored runs: the baselines of the second and later locks, and the locks that only one run has. */
  readonly further?: readonly StoredBaseline[];
  readonly unmatched?: readonly string[];
  /** The load of the stored run, if it differs from the candidate's. */
  readonly otherLoad?: string;
  /** The options that differ between the runs. Null if they were not compared. */
  readonly optionChanges: readonly OptionChange[] | null;
  /** The adapter of the stored run. Missing for a built-in lock. */
  readonly file?: string;
  readonly path: string;
  readonly strategy: string;
  readonly startedAt: string;
  readonly projectCommit: string | null;
  /** The costs of an uncontended acquire and release. */
  readonly counts: readonly CountChange[];
  /** The simulated costs that both runs have, except those in `counts`. Missing if there are none. */
  readonly costs?: readonly CostChange[];
  /** True if the stored lock waits or retries by itself. Missing otherwise. */
  readonly waitsByItself?: true;
  /** The times that are at least ten times worse, and not accepted. Missing if there are none. */
  readonly tenfold?: readonly StoredTime[];
  /** The times that lockbench's own watching has slowed only in the stored run. Missing if there are none. */
  readonly slowed?: readonly StoredTime[];
  /** The machine-dependent metrics of the stored run. */
  readonly times: Readonly<Record<StoredTime, number | null>>;
}
