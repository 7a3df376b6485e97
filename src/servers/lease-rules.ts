/**
 * Describes how etcd and ZooKeeper treat a lease. They clamp or round the requested duration, and they free an expired
 * lock only after a delay.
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
 * Applies the servers' rules to a requested TTL. `grantedMs` is the resulting lease duration, and `longestMs` adds the
 * delay until an expired lock is freed. If the servers have different rules, uses the maximum.
 */
export function leaseFor(ttlMs: number, rules: readonly LeaseRules[]): ServerLease {
  if (rules.length === 0) return { grantedMs: ttlMs, longestMs: ttlMs };
  const grantedMs = Math.max(
    ...rules.map(({ minMs, maxMs, stepMs }) => Math.min(maxMs, Math.max(minMs, Math.ceil(ttlMs / stepMs) * stepMs))),
  );
  return { grantedMs, longestMs: grantedMs + Math.max(...rules.map(({ delayMs }) => delayMs)) };
}
