import type { AdapterEnv } from './adapter-strategy.js';
import type { CallsRun } from './calls.js';
import type { ReplicaWait } from './design.js';
import type { FailoverRun } from './failover.js';
import type { StrategyPlan } from './plan.js';

/** A planned lock, with what a run has added or learned about it. These fields are never stored in a plan. */
export interface TestedLock extends StrategyPlan {
  /** What the workers need to make the calls of an application test. Missing for a lock. */
  readonly callsRun?: CallsRun;
  /** Prefix and suffix of the Redis key of a lock that renews its lease. See `AdapterEnv.leaseKey`. */
  readonly leaseKey?: AdapterEnv['leaseKey'];
  /** Prefix and suffix of the key of any user's lock, even if it does not renew. */
  readonly keyParts?: AdapterEnv['leaseKey'];
  /** See `AdapterEnv.database`. */
  readonly database?: number;
  /** The WAIT that a user's lock sends when it acquires. */
  readonly replicaWait?: ReplicaWait;
  /** Handoff time of a user's lock in ms, until the next waiting client acquires it. */
  readonly handOverMs?: number;
  /** True if a user's lock stays held after its release. */
  readonly isKeptAfterJob?: boolean;
  /** True if a user's lock waits or retries by itself, and lockbench adds no retries. */
  readonly hasOnlyOwnRetries?: boolean;
  /** True if the search with faults has tested all of a user's lock, and found no bug. */
  readonly hasPassedSearch?: boolean;
  /** The variant of the fault `failover` that this lock gets. Missing without that fault. */
  readonly failover?: FailoverRun;
}
