/** Estimates the capacity from one run with a rising rate. `capacity.ts` defines when a rate is sustained. */
import { median } from '../../base/statistics.js';
import type { RunResult, SeriesPoint } from '../../contract/index.js';
import {
  growingShare,
  keyLimitOf,
  leastGrowth,
  lostShare,
  overloadOf,
  plannedIn,
  stepDown,
  toleratedLoss,
  type Overload,
} from './capacity.js';
import { sum } from '../../base/sum.js';

/** A part of a ramp is evaluated if it has this many points and requests. */
const leastPoints = 3;
const leastRequests = 30;
/** One long queue of an uneven load can end a ramp early, down to this share of the lock's limit. */
const earliestByChance = stepDown ** 2;

export interface RampCapacity {
  /** The index of the first point from which the load is not sustained any more. */
  readonly at: number;
  /** The last rate that was carried. Null if the first one was already too high. */
  readonly hz: number | null;
  readonly why: Overload;
  /** The throughput under overload, but no more than the hottest key allows. */
  readonly limitHz?: number;
  /** The rate that the ramp has shown. Set only for an uneven load, whose `hz` keeps a reserve. */
  readonly shownHz?: number;
}

const rateAt = (series: readonly SeriesPoint[], at: number): number => series[at].wantedHz ?? 0;

/**
 * Evaluates the ramp from each of its points on. An entry is null if the load is sustained there, and undefined if too
 * few requests follow.
 */
function overloadsOf(series: readonly SeriesPoint[], keyLimitHz: number): readonly (Overload | null | undefined)[] {
  const all = plannedIn(series);
  const times = all.flatMap(({ meanUs }) => meanUs ?? []);
  if (times.length === 0) return [];
  const usualSeconds = median(times.slice(0, Math.max(leastPoints, times.length / 10))) / 1e6;
  // By Little's law, a higher rate has more open requests even if none of them waits.
  const excess = (at: number): number => (at < 0 ? 0 : all[at].backlog - usualSeconds * rateAt(series, at));
  return all.map((_, from) => {
    const rateHz = rateAt(series, from);
    for (let end = from + leastPoints; end <= all.length; end += 1) {
      const part = all.slice(from, end);
      const asked = sum(part, (one) => one.asked);
      if (asked < leastRequests) continue;
      const least = Math.max(leastGrowth, growingShare * asked, 4 * Math.sqrt(usualSeconds * rateHz));
      // A queue can shrink for a moment by chance. It has kept up only if it also stays short.
      const hasKeptUp =
        Math.min(excess(end - 1), excess(all.length - 1)) - excess(from - 1) < least && excess(end - 1) < asked / 3;
      const isSlower = all.slice(from).some(({ meanUs, open }) => open > 0 || (meanUs ?? 0) > 1.2e6 * usualSeconds);
      return overloadOf(rateHz, keyLimitHz, hasKeptUp || !isSlower, lostShare(part));
    }
    return rateHz >= keyLimitHz ? 'key' : undefined;
  });
}

/**
 * Returns the index of the first point from which too many requests are lost. A single point has too few requests to
 * show a share of 1 %. So this is the point at which the losses so far are furthest below that share, which equals an
 * isotonic regression of the share on the rate.
 */
function firstLossyPoint(series: readonly SeriesPoint[]): number {
  let first = 0;
  let balance = 0;
  let lowestBalance = 0;
  for (const [at, { asked, succeeded }] of plannedIn(series).entries()) {
    balance += asked - succeeded - toleratedLoss * asked;
    if (balance > lowestBalance) continue;
    lowestBalance = balance;
    first = at + 1;
  }
  return first;
}

/** Returns the capacity that a ramp shows. Null if its last rate was still carried. */
export function rampCapacity(series: readonly SeriesPoint[], keyLimitHz: number): RampCapacity | null {
  const overloads = overloadsOf(series, keyLimitHz);
  const from = overloads.findIndex((why, at) => why != null && at > overloads.lastIndexOf(null));
  const overload = overloads[from];
  if (overload == null) return null;
  // The first points of that part can still be carried. A queue needs time to grow, so no rate counts that is higher
  // than the one that the overloaded points have reached.
  const overloadedMs = series[series.length - 1].tMs - (series[from - 1]?.tMs ?? 0);
  const reachedHz = (1000 * sum(series.slice(from), ({ grants }) => grants)) / overloadedMs;
  const limitHz = Math.min(keyLimitHz, reachedHz);
  let pastLimit = from;
  while (pastLimit < series.length - 1 && rateAt(series, pastLimit) < limitHz) pastLimit += 1;
  const at = Math.min(pastLimit, firstLossyPoint(series));
  const why = at < from ? 'lost' : overload;
  if (at === 0) return { at, hz: null, why };
  const carriedHz = rateAt(series, at - 1);
  const hz = why === 'backlog' ? Math.min(carriedHz, Math.max(reachedHz, carriedHz / 2)) : carriedHz;
  return { at, hz, why, limitHz };
}

/**
 * Lowers the capacity of an uneven load. A ramp stays at each rate for a moment only, so chance decides where its first
 * long queue begins. The limit under overload varies much less. The reserve therefore counts from that limit, unless
 * the ramp has ended far below it. The result is never higher than the rate that the ramp has carried.
 */
function withReserve<T extends RampCapacity>({ load, holdSpread }: RunResult, found: T): T {
  const isEven = holdSpread === undefined && load.shape !== 'random';
  if (isEven || found.hz === null) return found;
  const limitHz = Math.max(found.hz, found.limitHz ?? 0);
  const isNearLimit = found.hz >= earliestByChance * limitHz;
  const hz = Math.min(found.hz, stepDown * (isNearLimit ? limitHz : found.hz));
  return { ...found, hz, shownHz: found.hz };
}

/** Returns the capacity of each call of a ramp that has reached it, as the rate of all calls. The lowest comes first. */
export function callCapacities(run: RunResult): readonly (RampCapacity & { readonly name: string })[] {
  const { calls } = run;
  if (calls === undefined) return [];
  return calls.calls
    .flatMap(({ name, series, share }) => {
      if (series === null || share === null) return [];
      const hottestKeys = calls.hottestKeys.filter((key) => key.calls?.includes(name));
      const found = rampCapacity(series, share * keyLimitOf({ ...run, calls: { ...calls, hottestKeys } }));
      if (found === null) return [];
      // Leaves out the limit, because the calls of a mix slow each other down under overload.
      return withReserve(run, { name, at: found.at, why: found.why, hz: found.hz && found.hz / share });
    })
    .sort((a, b) => a.at - b.at);
}

/** Returns the capacity that a run with a ramp shows. A mix is sustained only as long as each of its calls is. */
export function capacityOfRamp(run: RunResult): (RampCapacity & { readonly name?: string }) | null {
  const ofAll = rampCapacity(run.series, keyLimitOf(run));
  const all = [...callCapacities(run), ...(ofAll === null ? [] : [withReserve(run, ofAll)])];
  return all.sort((a, b) => a.at - b.at)[0] ?? null;
}
