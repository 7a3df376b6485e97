import type { BackendName, LockTest, TopologyKind } from '../../contract/index.js';
import type { ScorecardCell } from './cell.js';
import type { LoadResult } from './load.js';

/** Everything that a scorecard has found out about one lock. */
export interface ScorecardRow {
  readonly strategy: string;
  readonly backend: BackendName;
  /** Why the lock could not be tested at all, such as a missing server program. Missing if it was tested. */
  readonly missing?: string;
  readonly servers: number;
  readonly topology: TopologyKind;
  readonly hasTokens: boolean;
  /** True if the lock may stay locked forever, or if a release can delete the lock of another client. */
  readonly hasMistake: boolean;
  readonly freeLockUs: number | null;
  /** Findings of the test of a lock from the user's own file. Missing for other locks. */
  readonly lockTest?: LockTest;
  /** True if the lock ends with the connection of its holder, and has no TTL. Missing for other locks. */
  readonly endsWithSession?: true;
  /** Command that breaks the lock without any fault. Missing if lockbench has not seen this. */
  readonly breaksWithoutFault?: string;
  /** Missing if the user has not named a load. */
  readonly underLoad?: LoadResult;
  /** Results of all faults that are possible with this lock. */
  readonly cells: readonly ScorecardCell[];
}

export function mistakesOf(test: LockTest | undefined): LockTest['findings'] {
  return test?.findings.filter(({ isMistake }) => isMistake) ?? [];
}
