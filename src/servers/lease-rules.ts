/** etcd and ZooKeeper do not always grant the lease that a client asks for, and they end an expired lease late. */
import type { ServerLease } from '../contract/index.js';

export interface LeaseRules {
  readonly minMs: number;
  readonly maxMs: number;
  /** The server rounds each lease up to a multiple of this time. */
  readonly stepMs: number;
  /** Maximum time between the end of a lease and the moment at which the server frees the lock. */
  readonly delayMs: number;
}

/** Returns the longest lease that one of the servers grants for a TTL. Without rules, the lease is the TTL. */
export function leaseFor(ttlMs: number, rules: readonly LeaseRules[]): ServerLease {
  if (rules.length === 0) return { grantedMs: ttlMs, longestMs: ttlMs };
  const grantedMs = Math.max(
    ...rules.map(({ minMs, maxMs, stepMs }) => Math.min(maxMs, Math.max(minMs, Math.ceil(ttlMs / stepMs) * stepMs))),
  );
  return { grantedMs, longestMs: grantedMs + Math.max(...rules.map(({ delayMs }) => delayMs)) };
}
