/**
 * Describes how a server adjusts a requested lease duration. etcd and ZooKeeper clamp or round it, and they free the
 * lock some time after the lease has expired.
 */
import type { ServerLease } from '../contract/index.js';

export interface LeaseRules {
  readonly minMs: number;
  readonly maxMs: number;
  /** The server rounds each lease up to a multiple of this time. */
  readonly stepMs: number;
  /** Maximum time between the end of a lease and the moment at which the server frees the lock. */
  readonly delayMs: number;
}

/**
 * Returns the lease that the servers really grant for a requested TTL, and the longest time until they free the lock.
 * If the servers differ, the largest values count.
 */
export function leaseFor(ttlMs: number, rules: readonly LeaseRules[]): ServerLease {
  if (rules.length === 0) return { grantedMs: ttlMs, longestMs: ttlMs };
  const grantedMs = Math.max(
    ...rules.map(({ minMs, maxMs, stepMs }) => Math.min(maxMs, Math.max(minMs, Math.ceil(ttlMs / stepMs) * stepMs))),
  );
  return { grantedMs, longestMs: grantedMs + Math.max(...rules.map(({ delayMs }) => delayMs)) };
}
