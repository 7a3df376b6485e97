import type { LockError } from '../../base/user-code/user-code.js';
import type { LockFindingName } from '../../contract/index.js';
import type { Job, Request } from './history.js';
import type { Lease } from './lease.js';

/** Something that the judge has found in one history. */
export interface Finding {
  readonly name: LockFindingName;
  /** The moment at which the finding is certain. */
  readonly atMs: number;
  /** The clients that it is about, the newer one first. */
  readonly clients: readonly string[];
  readonly ms?: number;
  /** The request that has caused it. */
  readonly request?: Request | undefined;
  readonly error?: LockError | null;
}

export type Leases = ReadonlyMap<Job, Lease>;
