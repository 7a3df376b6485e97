import type { LockError } from '../../base/user-code/user-code.js';
import type { LockFindingName } from '../../contract/index.js';
import type { Job, Request } from './history.js';
import type { Lease } from './lease.js';

/** A bug or a weakness of the lock that was found in one test run. */
export interface Finding {
  readonly name: LockFindingName;
  /** The time at which the problem became certain. */
  readonly atMs: number;
  /** Names of the clients involved. With two lock holders, the later one comes first. */
  readonly clients: readonly string[];
  readonly ms?: number;
  /** The request that caused the problem. */
  readonly request?: Request | undefined;
  readonly error?: LockError | null;
  /** True if `request` has changed the lock of another client. Two jobs need not have overlapped. */
  readonly isForeignWrite?: true;
}

export type Leases = ReadonlyMap<Job, Lease>;
