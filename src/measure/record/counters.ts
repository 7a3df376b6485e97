/** Counters in shared memory. The main thread can read the counters of a worker even after the worker has died. */
import type { Counters, FailureCode, NodeFailure } from '../../contract/index.js';
import { sum } from '../../base/sum.js';

export const counterNames = [
  'attempts',
  'tries',
  'grants',
  'busy',
  'tooLate',
  'unreachable',
  'cancelled',
  'unknown',
  'errors',
  'released',
  'releaseLost',
  'releaseUnknown',
  'releaseErrors',
  'extended',
  'extendFailed',
] as const satisfies readonly (keyof Counters)[];

export const at = Object.fromEntries(counterNames.map((name, index) => [name, index])) as Readonly<
  Record<keyof Counters, number>
>;

export function sumCounters(parts: readonly Float64Array[]): Counters {
  return Object.fromEntries(
    counterNames.map((name, index) => [name, sum(parts, (part) => part[index])]),
  ) as unknown as Counters;
}

/**
 * Adds up counts of commands or round trips. Returns null (unknown) if a count is missing.
 * A total of 0 also gives null if locks were acquired. The lock must then use connections that lockbench cannot see.
 */
export function sumOfSent(counts: readonly (number | null)[], grants: number): number | null {
  if (counts.includes(null)) return null;
  const total = counts.reduce((sum: number, count) => sum + count!, 0);
  return total === 0 && grants > 0 ? null : total;
}

/**
 * Returns the average number of commands or round trips per acquired lock. Null if they were not counted, or if no lock
 * was acquired.
 */
export function sentPerGrant(counts: readonly (number | null)[], grants: number): number | null {
  const total = sumOfSent(counts, grants);
  return total === null || grants === 0 ? null : total / grants;
}

function merged(failures: readonly NodeFailure[], nameOf: (one: NodeFailure) => string): NodeFailure[] {
  const all = new Map<string, NodeFailure>();
  for (const one of failures) all.set(nameOf(one), { ...one, count: one.count + (all.get(nameOf(one))?.count ?? 0) });
  return [...all.values()];
}

/** Returns one entry for each server and code. */
export function mergeNodeFailures(parts: readonly (readonly NodeFailure[])[]): NodeFailure[] {
  return merged(parts.flat(), ({ node, code }) => `${node} ${code}`);
}

/** Compares two lists of failure counts. Returns the failures that happened after `before`, by their message. */
export function nodeFailuresSince(before: readonly NodeFailure[], now: readonly NodeFailure[]): NodeFailure[] {
  const negative = before.map((one) => ({ ...one, count: -one.count }));
  const nameOf = ({ node, code, message = '' }: NodeFailure): string => `${node} ${code} ${message}`;
  return merged([...negative, ...now], nameOf).filter(({ count }) => count > 0);
}

const unanswered: ReadonlySet<FailureCode> = new Set(['TIMEOUT', 'DOWN', 'RESET']);

/** Returns whether a command got no answer at all, not even an error message. */
export function isUnanswered({ code }: NodeFailure): boolean {
  return unanswered.has(code);
}

/** Returns how many requests have begun, and how many of them have no result yet. */
export function attemptsOf(counters: Counters): { begun: number; underWay: number } {
  const { attempts, grants, busy, tooLate, unreachable, cancelled, unknown, errors } = counters;
  return {
    begun: attempts,
    underWay: attempts - grants - busy - tooLate - unreachable - cancelled - unknown - errors,
  };
}
