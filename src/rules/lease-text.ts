import type { Hold, Plan } from '../contract/index.js';
import { holdOption, longestJobMs } from './hold.js';

/** Formats the time for which clients hold a lock, such as "2ms". Adds a remark if this time exceeds the TTL. */
export function holdText(plan: Hold & Pick<Plan, 'ttlMs'>): string {
  return `${holdOption(plan)}${longestJobMs(plan) > plan.ttlMs ? ' or until the lease expires' : ''}`;
}
