/** Counts the measured requests of one worker by their key: each of the first keys alone, and all others together. */
import type { Plan } from '../../contract/index.js';
import { isSkewed, mostNamedKeys } from '../../rules/keys.js';
import { emptyHistogram, recordNs } from './histogram.js';
import type { OutcomeIndex } from './request-log.js';

export interface KeyRequests {
  /** Number of requests, by `outcomeIndex`. */
  readonly outcomes: number[];
  readonly waitNs: Float64Array;
}

export class KeyLog {
  /** The index is the key. The last item holds all remaining keys. */
  readonly groups: readonly KeyRequests[];

  constructor(keys: number) {
    const length = Math.min(keys, mostNamedKeys + 1);
    this.groups = Array.from({ length }, () => ({ outcomes: [0, 0, 0, 0], waitNs: emptyHistogram() }));
  }

  add(key: number, waitNs: number, outcome: OutcomeIndex): void {
    const group = this.groups[Math.min(key, this.groups.length - 1)];
    group.outcomes[outcome] += 1;
    recordNs(group.waitNs, waitNs);
  }
}

/** Returns null for an even load, which then pays nothing for these counts. */
export function keyLogOf(plan: Pick<Plan, 'keys' | 'keyChoice'>): KeyLog | null {
  return isSkewed(plan) ? new KeyLog(plan.keys) : null;
}
