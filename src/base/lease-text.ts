import type { Plan } from '../contract/index.js';
import { formatSettingMs } from './units.js';

/** Formats the time for which clients hold a lock, such as "2ms". Adds a remark if this time exceeds the TTL. */
export function holdText({ holdMs, ttlMs }: Pick<Plan, 'holdMs' | 'ttlMs'>): string {
  return `${formatSettingMs(holdMs)}${holdMs > ttlMs ? ' or until the end of its lease' : ''}`;
}
