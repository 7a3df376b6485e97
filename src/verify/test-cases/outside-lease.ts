/**
 * Measures the lease time of a lock whose TTL cannot be read from Redis. It kills the holder and measures how long a
 * second client must wait for the lock.
 */
import type { LockFinding, OwnLease } from '../../contract/index.js';
import type { TestCaseHistory, LockProfile } from './history.js';
import { holdsInSession, needsOwnSession } from './sessions.js';
import type { TestCase } from './test-case.js';

export interface OutsideLease {
  readonly ms: number;
  readonly endsWithConnection: boolean;
  /** False if the lock did not become free in time after its holder was killed. */
  readonly hasEnd: boolean;
  readonly notes: readonly LockFinding[];
  /** The lease as it was seen, even if it is too long for the test cases. */
  readonly own: OwnLease;
}

/** Time in ms that the server gets to notice that a client has died. */
const noticedMs = 400;
const attempts = 3;
const longestLeaseMs = 30_000;

const sessionNotes = (history: TestCaseHistory): LockFinding[] =>
  needsOwnSession(history, history.jobs[0]) ? [{ name: 'session-lock', isMistake: false }] : [];

const ownLease = (ttlMs: number, ms: number, hasEnd: boolean): OwnLease =>
  hasEnd ? { ttlMs, ms } : { ttlMs, ms, isAtLeast: true };

/**
 * Measures how long the lock stays held after its holder is killed.
 * @param first The record of a trial run with one job and no faults.
 */
export async function leaseFromOutside(
  run: (testCase: TestCase, facts: LockProfile) => Promise<TestCaseHistory>,
  first: TestCaseHistory,
): Promise<OutsideLease> {
  const { ttlMs, facts } = first;
  const usual = { ms: ttlMs, endsWithConnection: false, hasEnd: true, notes: [], own: { ttlMs, ms: ttlMs } };
  if (holdsInSession(first, first.jobs[0]!)) return { ...usual, endsWithConnection: true, notes: sessionNotes(first) };
  const clients = [
    { process: 1, atMs: 0, jobMs: 1, end: 'dies' },
    { process: 2, atMs: noticedMs, jobMs: 1 },
  ] as const;
  for (let left = attempts; left > 0; left -= 1) {
    // Pass a doubled `leaseMs` to give the second client a longer timeout.
    const history = await run({ ttlMs, seed: 0, clients, rivals: [], faults: [] }, { ...facts, leaseMs: 2 * ttlMs });
    const [holder, next] = history.jobs;
    const hasStalled = history.impairments.some(({ fromMs, untilMs }) => untilMs - fromMs > noticedMs / 2);
    if (holder?.call.process !== 1 || (hasStalled && next !== undefined && left > 1)) continue;
    const aging = history.agings.find(({ row, atMs }) => row !== null && atMs < (next?.enteredMs ?? Infinity));
    // The lock's database row never expires. `progress.ts` reports that bug later.
    if (next === undefined && aging?.row?.isOld === true) return { ...usual, hasEnd: false };
    const seenMs = (aging?.atMs ?? next?.enteredMs ?? history.endMs) - holder.enteredMs;
    const storedMs = next === undefined ? -Infinity : (aging?.row?.latestMs ?? -Infinity) - holder.enteredMs;
    const ms = Math.round(Math.max(seenMs, storedMs));
    if (ms < 0.8 * ttlMs) return { ...usual, endsWithConnection: true };
    const hasEnd = next !== undefined && (aging === undefined || storedMs > seenMs);
    const notes = [{ name: hasEnd ? 'kept-after-death' : 'long-lease', isMistake: false, ms }] as const;
    if (ms < 1.5 * ttlMs) return { ...usual, hasEnd, notes };
    return { ...usual, ms: Math.min(ms, longestLeaseMs), hasEnd, notes, own: ownLease(ttlMs, ms, hasEnd) };
  }
  return usual;
}
