/** The lease of an adapter that does not use the TTL that it is given. */
import type { OwnLease } from '../contract/index.js';
import { longestExtendedMs } from './fault-times.js';

/** Two leases that differ by less than this share are the same. */
const tolerance = 0.05;

export const isSameLease = (oneMs: number, otherMs: number): boolean =>
  Math.abs(oneMs - otherMs) <= tolerance * otherMs;

/** Returns whether a lock sets the same lease for different TTLs. */
export const isFixed = (leases: readonly OwnLease[]): boolean =>
  leases.length > 1 && leases.every(({ ms }) => isSameLease(ms, leases[0].ms));

/** Returns the lease that a lock sets when it is given `ttlMs`, as far as that was observed. Otherwise returns `ttlMs`. */
export function leaseMsOf(
  { leases = [] }: { readonly leases?: readonly OwnLease[] | undefined },
  ttlMs: number,
): number {
  const bound = leases.find(({ isAtLeast }) => isAtLeast);
  if (bound !== undefined) return Math.max(ttlMs, bound.ms);
  return leases.find((one) => one.ttlMs === ttlMs || isFixed(leases))?.ms ?? ttlMs;
}

export const hasUnknownLease = ({ leases = [] }: { readonly leases?: readonly OwnLease[] | undefined }): boolean =>
  leases.some(({ isAtLeast }) => isAtLeast);

/** Extends a run that was planned for `ttlMs`, so that it outlasts a longer lease. Keeps it if that would take too long. */
export function withTimeForLease(durationMs: number, ttlMs: number, leaseMs: number): number {
  if (leaseMs <= ttlMs || durationMs + leaseMs > longestExtendedMs) return durationMs;
  return Math.min(longestExtendedMs, 1000 * Math.ceil((durationMs + 2 * (leaseMs - ttlMs)) / 1000));
}
