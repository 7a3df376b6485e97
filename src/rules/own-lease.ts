/** The lease of an adapter that does not use the TTL that it is given. */
import type { OwnLease } from '../contract/index.js';
import { longestExtendedMs } from './fault-times.js';

/** Two leases that differ by less than this share are the same. */
const tolerance = 0.05;
/** The jobs of the test cases do not fit into a shorter lease than this, in ms. Such a lease is reported as a bug. */
export const shortestOwnLeaseMs = 500;

/** Removes the jitter of a measurement, as in a remaining lease of 9,997 ms. */
export function roundedLease(ms: number, round = Math.round): number {
  return ms < 1000 ? 50 * round(ms / 50) : 100 * round(ms / 100);
}

/** The bounds for the lease of one grant in ms. They differ by the time that the acquire and the reading took. */
export interface LeaseReading {
  readonly leastMs: number;
  readonly mostMs: number;
}

/**
 * Returns the lease that some grants prove. Null without readings, or if the lease is a bug: too short for any job, or
 * a TTL in ms that was taken for seconds.
 * @param testedMs The lease of the test cases, which are not delayed by a slow network.
 */
export function grantedLeaseOf(readings: readonly LeaseReading[], ttlMs: number, testedMs: number): OwnLease | null {
  const shortestMs = Math.min(...readings.map(({ mostMs }) => mostMs));
  const longestMs = Math.max(...readings.map(({ leastMs }) => leastMs));
  const fits = (ms: number): boolean => ms >= (1 - tolerance) * longestMs && ms <= (1 + tolerance) * shortestMs;
  const knownMs = [ttlMs, testedMs].find(fits);
  if (shortestMs > 990 * ttlMs || (knownMs === undefined && shortestMs < shortestOwnLeaseMs)) return null;
  const ms = knownMs ?? roundedLease((shortestMs + longestMs) / 2);
  if (fits(ms)) return { ttlMs, ms };
  return { ttlMs, ms: roundedLease(shortestMs, Math.floor), longestMs: roundedLease(longestMs, Math.ceil) };
}

export const isSameLease = (oneMs: number, otherMs: number): boolean =>
  Math.abs(oneMs - otherMs) <= tolerance * otherMs;

/** Returns whether a lock sets the same lease for different TTLs. */
export const isFixed = (leases: readonly OwnLease[]): boolean =>
  leases.length > 1 && leases.every(({ ms }) => isSameLease(ms, leases[0].ms));

type KnownLeases = { readonly leases?: readonly OwnLease[] | undefined };

/** Returns the shortest lease that a lock was seen to set when it is given `ttlMs`. Otherwise returns `ttlMs`. */
export function leaseMsOf({ leases = [] }: KnownLeases, ttlMs: number): number {
  const bound = leases.find(({ isAtLeast }) => isAtLeast);
  if (bound !== undefined) return Math.max(ttlMs, bound.ms);
  return leases.find((one) => one.ttlMs === ttlMs || isFixed(leases))?.ms ?? ttlMs;
}

/** Returns the fields with which a round or a result describes the lease. */
export function leaseFieldsOf(lock: KnownLeases, givenTtlMs: number) {
  const ttlMs = leaseMsOf(lock, givenTtlMs);
  const longestLeaseMs = lock.leases?.find((one) => one.ttlMs === givenTtlMs)?.longestMs;
  if (longestLeaseMs !== undefined) return { ttlMs, givenTtlMs, longestLeaseMs };
  return ttlMs === givenTtlMs ? { ttlMs } : { ttlMs, givenTtlMs };
}

export const hasUnknownLease = ({ leases = [] }: KnownLeases): boolean => leases.some(({ isAtLeast }) => isAtLeast);

/** Extends a run that was planned for `ttlMs`, so that it outlasts a longer lease. Keeps it if that would take too long. */
export function withTimeForLease(durationMs: number, ttlMs: number, leaseMs: number): number {
  if (leaseMs <= ttlMs || durationMs + leaseMs > longestExtendedMs) return durationMs;
  return Math.min(longestExtendedMs, 1000 * Math.ceil((durationMs + 2 * (leaseMs - ttlMs)) / 1000));
}
