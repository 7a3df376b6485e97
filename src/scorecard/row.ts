import type { BackendName, LockTest, TopologyKind } from '../contract/index.js';
import type { ScorecardCell } from './cell.js';
import type { Confirmation, LoadResult } from './load.js';

/** All test results for one lock, shown as one row of the scorecard table. */
export interface ScorecardRow {
  readonly strategy: string;
  readonly backend: BackendName;
  /** Why the lock could not be tested at all, such as a missing server program. Missing if it was tested. */
  readonly missing?: string;
  readonly servers: number;
  readonly topology: TopologyKind;
  readonly hasTokens: boolean;
  /** True if the lock has a known bug. For example, it may never expire, or may release another client's lock. */
  readonly hasMistake: boolean;
  readonly freeLockUs: number | null;
  /** Result of the bug search for a lock from the user's own file. Missing for other locks. */
  readonly lockTest?: LockTest;
  /** True if the lock has no TTL and is released when its holder disconnects. */
  readonly endsWithSession?: true;
  /** Command line of a run in which the lock failed without any injected fault. Missing if there was no such run. */
  readonly breaksWithoutFault?: string;
  /** Result under the user's workload. Missing if no workload was tested. */
  readonly underLoad?: LoadResult;
  /** Result of the real run before the recommendation. Missing if the lock was no candidate. */
  readonly confirmation?: Confirmation;
  /** One test result for each selected fault that applies to this lock. */
  readonly cells: readonly ScorecardCell[];
}

export function mistakesOf(test: LockTest | undefined): LockTest['findings'] {
  return test?.findings.filter(({ isMistake }) => isMistake) ?? [];
}
