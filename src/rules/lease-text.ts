import { formatSettingMs } from '../base/units.js';
import type { Hold, LockTest, Plan } from '../contract/index.js';
import { holdOption, longestJobMs } from './hold.js';
import { hasUnknownLease } from './own-lease.js';

/** Formats the time for which clients hold a lock, such as "2ms". Adds a remark if the lease can end a job early. */
export function holdText(plan: Hold & Pick<Plan, 'ttlMs'> & Partial<Pick<Plan, 'holder'>>): string {
  const isStopped = plan.holder === 'guarded' && longestJobMs(plan) > plan.ttlMs;
  return `${holdOption(plan)}${isStopped ? ' or until the lease expires' : ''}`;
}

/** Names the lease of a lock that does not use the TTL that it is given, or its range if it varies. */
export function ownLeaseText(test: Pick<LockTest, 'leases'>, leaseMs: number, longestMs?: number): string {
  const range = longestMs === undefined ? '' : ` to ${formatSettingMs(longestMs)}`;
  return `own lease of ${hasUnknownLease(test) ? 'at least ' : ''}${formatSettingMs(leaseMs)}${range}`;
}
