/**
 * The one definition of capacity, for a constant rate, a ramp, `--rate max` and the scorecard. A rate is sustained if
 * - the hottest key allows it,
 * - the backlog of requests does not keep growing, and
 * - at least 99 of 100 requests succeed.
 */
import { hottestShare } from '../../base/keys.js';
import { median } from '../../base/statistics.js';
import type { KeyChoice, PlannedRequests, Requests, RunResult, SeriesPoint } from '../../contract/index.js';

export const toleratedLoss = 0.01;
/** A backlog counts as growing from this share of the new requests, and from this number. Less can be chance. */
const [growingShare, leastGrowth] = [0.02, 3];
/** A part of a ramp is judged if it has this many points and requests. */
const [leastPoints, leastRequests] = [3, 30];

/** An uneven load is promised at most this share of a limit, because it has long queues close to it. */
const stepDown = 0.85;

export type Overload = 'key' | 'backlog' | 'lost';

const sum = <T>(all: readonly T[], of: (one: T) => number): number => all.reduce((total, one) => total + of(one), 0);
const plannedIn = (series: readonly SeriesPoint[]): readonly PlannedRequests[] =>
  series.flatMap(({ planned }) => planned ?? []);

/** Returns the requests of a run. Results of older versions have them only as separate counters. */
export function requestsOf({ requests, attempts, grants, refused, cancelled }: RunResult): Requests {
  const gaveUp = refused.busy ?? 0;
  return (
    requests ?? {
      asked: attempts,
      succeeded: grants,
      gaveUp,
      failed: Math.max(0, attempts - grants - gaveUp - cancelled),
      open: cancelled,
    }
  );
}

export function lostShare(all: readonly Requests[]): number {
  return sum(all, ({ asked, succeeded }) => asked - succeeded) / (sum(all, ({ asked }) => asked) || 1);
}

/** Returns the rate of all jobs at which the hottest key is never free. No lock can exceed it. */
export function keyLimitHz({
  keys,
  keyChoice = 'uniform',
  holdMs,
}: {
  keys: number;
  keyChoice?: KeyChoice;
  holdMs: number;
}): number {
  return 1000 / (holdMs * hottestShare(keyChoice, keys));
}

export function keyLimitOf(run: RunResult): number {
  const { calls, claims, workload, holdMs, ttlMs, holdSpread, latencyUs } = run;
  if (calls !== undefined)
    return Math.min(...calls.hottestKeys.map(({ mostHz, askedRatio }) => (mostHz ?? Infinity) / askedRatio));
  // Other workloads skip some jobs, and a job ends early if its lease does.
  const isCutShort =
    (holdSpread?.at(-1)?.[1] ?? holdMs) > ttlMs && claims.lease === undefined && latencyUs.extend.count === 0;
  return claims.exclusion && /^(hold|counter)$/.test(workload) && !isCutShort ? keyLimitHz(run) : Infinity;
}

/**
 * Returns whether the backlog has grown throughout a run at a constant rate. It compares the lowest backlog of the last
 * two thirds, because a queue that is only long by chance becomes short again.
 */
export function backlogGrows(series: readonly SeriesPoint[]): boolean {
  const all = plannedIn(series);
  const third = Math.floor(all.length / 3);
  if (third === 0) return false;
  const [middle, last] = [all.slice(-2 * third, -third), all.slice(-third)];
  const [before, after] = [middle, last].map((points) => Math.min(...points.map(({ backlog }) => backlog)));
  const asked = sum(middle, (one) => one.asked);
  const isGrowing =
    before >= leastGrowth && after >= 1.2 * before && after - before >= Math.max(leastGrowth, growingShare * asked);
  // Long calls also fill up during a short run, but they do not become slower.
  const meanUs = sum(middle, (one) => one.asked * (one.meanUs ?? 0)) / asked;
  const isSlower = meanUs > 1.5 * Math.min(...all.map(({ minUs }) => minUs ?? Infinity));
  return isGrowing && all.at(-1)!.backlog >= last[0].backlog && (isSlower || middle.some(({ open }) => open > 0));
}

/** Returns why a constant rate was not sustained. Null if it was. */
export function overloadOf(rateHz: number, limitHz: number, hasKeptUp: boolean, lost: number): Overload | null {
  return rateHz >= limitHz ? 'key' : !hasKeptUp ? 'backlog' : lost > toleratedLoss ? 'lost' : null;
}

export interface RampCapacity {
  /** The index of the first point from which the load is not sustained any more. */
  readonly at: number;
  /** The last rate that was carried. Null if the first one was already too high. */
  readonly hz: number | null;
  readonly why: Overload;
  /** The rate that the ramp has shown, if `hz` keeps a reserve below it. */
  readonly shownHz?: number;
}

/** Returns the capacity that a ramp shows. Null if its last rate was still carried. */
export function rampCapacity(series: readonly SeriesPoint[], limitHz: number): RampCapacity | null {
  const all = plannedIn(series);
  const times = all.flatMap(({ meanUs }) => meanUs ?? []);
  if (times.length === 0) return null;
  const usualSeconds = median(times.slice(0, Math.max(leastPoints, times.length / 10))) / 1e6;
  // By Little's law, a higher rate has more open requests even if none of them waits.
  const excess = (at: number): number => (at < 0 ? 0 : all[at].backlog - usualSeconds * series[at].wantedHz!);
  const overloadFrom = (from: number): Overload | null | undefined => {
    for (let end = from + leastPoints; end <= all.length; end += 1) {
      const part = all.slice(from, end);
      const asked = sum(part, (one) => one.asked);
      if (asked < leastRequests) continue;
      const least = Math.max(leastGrowth, growingShare * asked, 4 * Math.sqrt(usualSeconds * series[from].wantedHz!));
      // A queue can shrink for a moment by chance. It has kept up only if it also stays short.
      const hasKeptUp =
        Math.min(excess(end - 1), excess(all.length - 1)) - excess(from - 1) < least && excess(end - 1) < asked / 3;
      const isSlower = all.slice(from).some(({ meanUs, open }) => open > 0 || (meanUs ?? 0) > 1.2e6 * usualSeconds);
      return overloadOf(series[from].wantedHz!, limitHz, hasKeptUp || !isSlower, lostShare(part));
    }
    return series[from].wantedHz! >= limitHz ? 'key' : undefined;
  };
  const overloads = all.map((_, from) => overloadFrom(from));
  const from = overloads.findIndex((why, at) => why != null && at > overloads.lastIndexOf(null));
  if (from < 0) return null;
  // The first points of that part can still be carried. A queue needs time to grow, so no rate counts that is higher
  // than the one that the overloaded points have reached.
  const rest = series.slice(from);
  const reachedHz = (1000 * sum(rest, ({ grants }) => grants)) / (rest.at(-1)!.tMs - (series[from - 1]?.tMs ?? 0));
  const isCarried = (at: number): boolean =>
    overloadOf(series[at].wantedHz!, Math.min(limitHz, reachedHz), true, lostShare([all[at]])) === null;
  let at = from;
  while (at < all.length - 1 && isCarried(at)) at += 1;
  const hz = at === 0 ? null : series[at - 1].wantedHz!;
  return {
    at,
    hz: hz && (overloads[from] === 'backlog' ? Math.min(hz, Math.max(reachedHz, hz / 2)) : hz),
    why: overloads[from]!,
  };
}

/** A ramp stays at each rate for a moment only, so it misses the rare long queues of an uneven load. */
function withReserve<T extends RampCapacity>({ load, holdSpread, series }: RunResult, found: T, limitHz = Infinity): T {
  const isEven = holdSpread === undefined && load.shape !== 'random';
  if (isEven || found.hz === null) return found;
  // If the ramp has got as far as the hottest key allows, the reserve counts from that limit, as in the scorecard.
  const isAtLimit = found.why === 'key' && (series.at(found.at)?.wantedHz ?? 0) >= limitHz;
  const hz = stepDown * (isAtLimit ? limitHz : found.hz);
  return { ...found, hz: Math.min(hz, found.hz), shownHz: found.hz };
}

/** Returns the capacity of each call of a ramp that has reached it, as the rate of all calls. The lowest comes first. */
export function callCapacities(run: RunResult): readonly (RampCapacity & { readonly name: string })[] {
  const { calls = [], hottestKeys = [] } = run.calls ?? {};
  return calls
    .flatMap(({ name, series = [], share = 1 }) => {
      const own = hottestKeys.filter((key) => key.calls?.includes(name));
      const found = rampCapacity(series, share * keyLimitOf({ ...run, calls: { ...run.calls!, hottestKeys: own } }));
      return found === null ? [] : withReserve(run, { ...found, name, hz: found.hz && found.hz / share });
    })
    .sort((a, b) => a.at - b.at);
}

/** Returns the capacity that a run with a ramp shows. A mix is sustained only as long as each of its calls is. */
export function capacityOfRamp(run: RunResult): (RampCapacity & { readonly name?: string }) | null {
  const ofAll = rampCapacity(run.series, keyLimitOf(run));
  return (
    [...callCapacities(run), ...(ofAll === null ? [] : [withReserve(run, ofAll, keyLimitOf(run))])].sort(
      (a, b) => a.at - b.at,
    )[0] ?? null
  );
}

const mostTries = 5;

/** Tries ever lower rates below `boundHz`, down to `knownHz`. Returns the first one that is sustained, or else `knownHz`. */
export async function highestCarried(
  boundHz: number,
  knownHz: number | null,
  carries: (hz: number) => Promise<boolean>,
): Promise<number | null> {
  for (let [tries, hz] = [0, stepDown * boundHz]; tries < mostTries && hz > (knownHz ?? 0); tries += 1, hz *= stepDown)
    if (await carries(hz)) return hz;
  return knownHz;
}
