/**
 * Defines an outage, for all reports and the live line: requests wait or fail, none succeeds, and no live holder
 * explains it. A key that a crashed or stalled holder blocks is an outage too: see `measure/run/outages/blocked-keys.ts`.
 * All times are in ms since the start of the measurement.
 */
import type { MeasuredOutage, Outage } from '../contract/index.js';

export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A time in which requests have waited or failed. */
export interface Demand extends Span {
  /** A live holder has had the key of these requests until this time. */
  readonly heldUntilMs: number;
  readonly hasFailed: boolean;
}

/** A time without any grant. */
export interface GrantGap extends Span {
  readonly demands: readonly Demand[];
  /** True if the gap lasts until the end of the observation. */
  readonly isLast: boolean;
}

export interface OutageRules {
  /** A shorter wait is no outage. See `leastOutageMs`. */
  readonly leastMs: number;
  /** The times in which the lock had too few servers. No holder explains a wait then. Default: none */
  readonly serversDown?: readonly Span[];
  /** The end of the last fault. An earlier failure says nothing about the time after it. Default: none */
  readonly healedMs?: number;
}

/** A busy machine alone causes shorter times without a grant. */
export const shortestOutageMs = 250;
const leastWithoutFaultMs = 1000;

/**
 * Returns the length from which a wait is an outage. Away from a fault it is longer, because a lock stays free while
 * all its waiters sleep between two retries.
 * @param usualMs A wait that this lock has without any fault.
 */
export function leastOutageMs(isAtFault: boolean, usualMs: number, retryMaxMs: number): number {
  return Math.max(isAtFault ? shortestOutageMs : leastWithoutFaultMs + retryMaxMs, 2 * usualMs);
}

export const lengthOf = ({ fromMs, untilMs }: Span): number => untilMs - fromMs;

/** The length of the result is negative if the spans do not overlap. */
export function overlapOf(one: Span, other: Span): Span {
  return { fromMs: Math.max(one.fromMs, other.fromMs), untilMs: Math.min(one.untilMs, other.untilMs) };
}

/** Returns the times in which no holder explains the demand. Failures with no request between them are one time. */
function unexplained(gap: GrantGap, healedMs: number): Span[] {
  const parts = gap.demands
    .map((demand) => {
      const withoutHolder = { fromMs: Math.max(demand.fromMs, demand.heldUntilMs), untilMs: demand.untilMs };
      return { ...overlapOf(gap, withoutHolder), hasFailed: demand.hasFailed };
    })
    .filter((part) => lengthOf(part) > 0)
    .sort((one, other) => one.fromMs - other.fromMs);
  const joined: typeof parts = [];
  for (const part of parts) {
    const last = joined.at(-1);
    const continues = last !== undefined && (part.fromMs <= last.untilMs || (last.hasFailed && part.hasFailed));
    if (!continues) joined.push(part);
    else if (part.untilMs > last.untilMs) Object.assign(last, { untilMs: part.untilMs, hasFailed: part.hasFailed });
  }
  const last = joined.at(-1);
  if (gap.isLast && last?.hasFailed === true && last.untilMs > healedMs) last.untilMs = gap.untilMs;
  return joined;
}

/** Returns the outage within a time without a grant, or null if there was none. */
export function outageIn(gap: GrantGap, rules: OutageRules): Omit<MeasuredOutage, 'round'> | null {
  const { leastMs, serversDown = [], healedMs = -Infinity } = rules;
  const whileDown = serversDown.flatMap((down) =>
    gap.demands.map((demand) => ({ ...overlapOf(demand, down), heldUntilMs: -Infinity, hasFailed: false })),
  );
  const spans = unexplained({ ...gap, demands: gap.demands.concat(whileDown) }, healedMs);
  const long = spans.filter((span) => lengthOf(span) > leastMs);
  const last = long.at(-1);
  if (last === undefined) return null;
  return { fromMs: long[0].fromMs, untilMs: last.untilMs, hasEnded: !gap.isLast || last.untilMs < gap.untilMs };
}

export function longestFirst<T extends Span = Outage>(outages: readonly T[]): T[] {
  return outages.toSorted((one, other) => lengthOf(other) - lengthOf(one));
}
