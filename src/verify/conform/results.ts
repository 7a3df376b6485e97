/**
 * Types of the conformance test results. `lockbench conform --format json` prints the results in this format, so
 * changes can break the scripts of users.
 */
import type { Claims, ClientName, BackendName, LockTest, Options, Topology } from '../../contract/index.js';

export const conformSchemaVersion = 1;

/**
 * `not-claimed`: the lock does not promise the tested behaviour. `not-applicable`: the test case cannot be used for
 * this lock or its servers. `undecided`: the test had no clear result. `error`: the test suite itself failed.
 */
export type CaseVerdict = 'pass' | 'fail' | 'not-claimed' | 'not-applicable' | 'undecided' | 'error';

/** Name of the main test of a user's lock file. `lockbench --strategy FILE` runs the same test. */
export const realJobsName = 'real-jobs';

export interface CaseResult {
  readonly case: string;
  readonly behaviour: string;
  readonly source: string;
  readonly verdict: CaseVerdict;
  /** True if the test failed. Unlike `verdict`, this ignores which guarantees the lock claims. */
  readonly fails: boolean;
  /** Why the test case did not pass. If it passed, the limitations of the lock, one per line. May be empty. */
  readonly evidence: string;
  /**
   * Identifies the reasons that affect the run or its report. Missing for all others.
   * - background-error: the lock threw an uncaught error, for example in a timer
   * - machine-busy: the test is inconclusive, because it was starved of CPU
   * - needs-full-strategy: the test cannot run on an adapter
   */
  readonly reason?: 'background-error' | 'machine-busy' | 'needs-full-strategy';
  /** The findings and coverage of the simulation. Only in the test `realJobsName` of an adapter. */
  readonly lockTest?: LockTest;
  /** Guarantees that the test case checks, but that the lock does not claim to give. */
  readonly missingClaims: readonly (keyof Claims)[];
  readonly durationMs: number;
}

export interface LockResult {
  /** Name of the lock and all options that differ from their defaults. Example: `redlock@fanout=sequential` */
  readonly strategy: string;
  readonly options: Options;
  readonly backend: BackendName;
  /** Name of the Redis client library. Null if the lock does not use Redis. */
  readonly client: ClientName | null;
  readonly topology: Topology;
  readonly claims: Claims;
  readonly cases: readonly CaseResult[];
}

export interface ConformDocument {
  readonly schemaVersion: typeof conformSchemaVersion;
  readonly partial: boolean;
  readonly exitCode: number;
  readonly command?: string;
  readonly versions?: Readonly<Record<string, string>>;
  readonly results: readonly LockResult[];
}
