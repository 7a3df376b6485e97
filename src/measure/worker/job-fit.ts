/** Decides whether a job is too long for its lease. By default, such a job keeps working, as real code does. */
import type { Claims } from '../../contract/index.js';
import { longestGivenJobMs } from '../../rules/hold.js';
import type { WorkerPlan } from '../../rules/round-plan.js';

/**
 * - fits: the job is treated as fitting, so only a stall or a fault explains an overrun
 * - too long: neither the lease nor its renewals can cover the job
 * - depends on the lock: the job is longer than the lease that it starts with. Unless its worker stalls, an overrun means
 *   that the lock did not renew the lease, or granted a shorter one than `--ttl`
 */
export type JobFit = 'fits' | 'too long' | 'depends on the lock';

type Settings = Pick<WorkerPlan, 'holdMs' | 'holdSpread' | 'ttlMs' | 'lateEvery' | 'faults'>;

/**
 * Returns the time in ms that renewals can add to a lease. Infinity if the lock renews the lease itself.
 * @param maxExtensions The limit of the lock, which is 0 if it cannot renew a lease.
 */
export function renewedMsOf(
  { ttlMs, extendEveryMs }: Pick<WorkerPlan, 'ttlMs' | 'extendEveryMs'>,
  { lease }: Pick<Claims, 'lease'>,
  maxExtensions: number,
): number {
  if (lease !== undefined) return Infinity;
  return extendEveryMs === null || extendEveryMs >= ttlMs ? 0 : maxExtensions * extendEveryMs;
}

/**
 * @param leaseMs What is left of the lease when the job starts.
 * @param renewedMs See `renewedMsOf`.
 */
export function fitOf(jobMs: number, leaseMs: number, renewedMs: number, plan: Settings): JobFit {
  if (jobMs <= Math.max(0, leaseMs)) return 'fits';
  // The user has asked neither for the jobs of the late-release phase, nor for an extrapolated length.
  if (plan.lateEvery !== null || jobMs > longestGivenJobMs(plan)) return 'fits';
  if (jobMs >= plan.ttlMs + renewedMs) return 'too long';
  return plan.faults.length === 0 ? 'depends on the lock' : 'fits';
}
