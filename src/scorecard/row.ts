import type { BackendName, LockTest, TopologyKind } from '../contract/index.js';
import type { BenchmarkResult } from './benchmark.js';
import type { ScorecardCell } from './cell.js';
import type { Confirmation, LoadResult } from './load.js';

export interface Mitigation {
  readonly name: 'fsync' | 'delayed restart' | 'WAIT' | 'synchronous replica';
  readonly against: string;
  /** The same event without the mitigation and with it. */
  readonly without: ScorecardCell;
  readonly with: ScorecardCell;
  /** With the mitigation: an event that can show its price, and one that can still break the lock. */
  readonly price?: ScorecardCell;
  readonly limit?: ScorecardCell;
  readonly freeLockUs?: number;
}

/** All test results for one lock. The tables show them as one column. */
export interface ScorecardRow {
  readonly strategy: string;
  readonly backend: BackendName;
  /** Why the lock could not be tested at all, such as a missing server program. Missing if it was tested. */
  readonly missing?: string;
  readonly servers: number;
  readonly topology: TopologyKind;
  /** True if each key is stored on only one of the servers. Otherwise missing. */
  readonly isSharded?: true;
  /** The servers of all tests and of `freeLockUs`. Null if they were not recorded. */
  readonly setUp: { readonly nodes: number; readonly replicas: number; readonly hasFsync: boolean } | null;
  readonly cures?: readonly Mitigation[];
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
  /** Result under recorded traffic or with thresholds, in place of `underLoad`. */
  readonly benchmark?: BenchmarkResult;
  /** Result of the real run before the recommendation. Missing if the lock was no candidate. */
  readonly confirmation?: Confirmation;
  /** One test result for each selected fault that applies to this lock. */
  readonly cells: readonly ScorecardCell[];
}

/** Returns the number of servers on which a lock was tested. */
export const serversOf = ({ setUp, servers }: ScorecardRow): number => (setUp ? setUp.nodes + setUp.replicas : servers);

export function bugsOf(test: LockTest | undefined): LockTest['findings'] {
  return test?.findings.filter(({ isMistake }) => isMistake) ?? [];
}

/** Returns true if some tests of a lock did not run, or if the lock never connected to the test servers. */
export function isUntested({ missing, lockTest }: ScorecardRow): boolean {
  return missing !== undefined || (lockTest?.untested.length ?? 0) > 0 || lockTest?.usedServers?.length === 0;
}
