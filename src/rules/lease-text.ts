import type { Hold, Plan } from '../contract/index.js';
import { holdOption, longestJobMs } from './hold.js';

/** Formats the time for which clients hold a lock, such as "2ms". Adds a remark if the lease can end a job early. */
export function holdText(plan: Hold & Pick<Plan, 'ttlMs'> & Partial<Pick<Plan, 'holder'>>): string {
  const isStopped = plan.holder === 'guarded' && longestJobMs(plan) > plan.ttlMs;
  return `${holdOption(plan)}${isStopped ? ' or until the lease expires' : ''}`;
}
