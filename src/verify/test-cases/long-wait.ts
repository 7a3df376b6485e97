/** Recognises acquires that waited for about one TTL or longer. */
import type { Job, TestCaseHistory } from './history.js';
import type { Violation } from './violation.js';

/** A wait of this share of the TTL counts as a whole TTL, because locks deduct a margin for clock drift. */
export const wholeTtlShare = 0.95;

export const waitMsOf = ({ call, enteredMs }: Job): number => enteredMs - call.calledMs;

/** Returns the last job before a violation whose acquire had waited for a whole TTL. */
export function jobAfterLongWait({ jobs, ttlMs }: TestCaseHistory, { atMs }: Violation): Job | undefined {
  return jobs.findLast((job) => job.enteredMs <= atMs && waitMsOf(job) >= wholeTtlShare * ttlMs);
}

/** Returns the longest time that one call waited for the lock, whether it succeeded, gave up or never returned. */
export function longestWaitMs({ calls, jobs, endMs }: TestCaseHistory): number {
  const waitsMs = calls.map((call) => {
    const untilMs = jobs.find((job) => job.call === call)?.enteredMs ?? Math.min(call.returnedMs, endMs);
    return untilMs - call.calledMs;
  });
  return Math.max(0, ...waitsMs);
}
