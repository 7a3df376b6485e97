/** The comparison of a run with a stored one (`compare --baseline results/RUN`). */
import type { CostName } from './costs.js';

export interface CountChange {
  /** `roundTripsPerGrant` is the sum of the other two counts of round trips. */
  readonly name: 'acquireRoundTrips' | 'releaseRoundTrips' | 'roundTripsPerGrant' | 'commandsPerGrant';
  /** `--accept` with this cost accepts the change. */
  readonly cost: CostName;
  readonly baseline: number | null;
  readonly candidate: number | null;
  readonly verdict: 'worse' | 'accepted' | 'better' | 'same' | 'unknown';
}

export interface StoredBaseline {
  readonly path: string;
  readonly strategy: string;
  readonly startedAt: string;
  readonly projectCommit: string | null;
  /** The costs of a free lock. Only these are judged. */
  readonly counts: readonly CountChange[];
  /** The figures of the stored run that depend on its machine. */
  readonly times: Readonly<Record<'freeLockUs' | 'meanWaitUs' | 'throughputHz', number | null>>;
}
