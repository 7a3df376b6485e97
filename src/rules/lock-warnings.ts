import type { LockFinding, LockTest } from '../contract/index.js';

/**
 * Returns whether a finding of a simulation is a warning worth reporting. A crashed client's lock is reported only if
 * it stays for more than two TTLs, because a shorter time is normal.
 */
export function isReportedWarning(
  { name, isMistake, isAccepted, ms = 0 }: LockFinding,
  { findings, ttlMs }: Pick<LockTest, 'findings' | 'ttlMs'>,
): boolean {
  if (isMistake || isAccepted) return false;
  if (name !== 'kept-after-death') return true;
  return ms > 2 * ttlMs && !findings.some((one) => one.name === 'longer-ttl');
}
