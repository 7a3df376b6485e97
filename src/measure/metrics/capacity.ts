/**
 * The one definition of capacity, for a constant rate, a ramp, `--rate max` and the scorecard. A rate is sustained if
 * - the hottest key allows it,
 * - the backlog of requests does not keep growing, and
 * - at least 99 of 100 requests succeed.
 */
import { longestGivenJobMs } from '../../rules/hold.js';
import { hottestShareOf } from '../../rules/keys.js';
import type { Hold, KeyChoice, Plan, PlannedRequests, Requests, RunResult, SeriesPoint } from '../../contract/index.js';
import { subjectOf } from '../../rules/subject.js';
import { sum } from '../../base/sum.js';

export const toleratedLoss = 0.01;
/** A backlog counts as growing from this share of the new requests, and from this number. Less can be chance. */
export const growingShare = 0.02;
export const leastGrowth = 3;
/** At most this share of a run's requests counts as a standing queue. The limit matters only in short runs. */
const mostStandingShare = 0.05;
/** Commands on each server to get and release a free lock. */
const commandsPerNode = 2;

/** An uneven load is promised at most this share of a limit, because it has long queues close to it. */
export const stepDown = 0.85;

export type Overload = 'key' | 'backlog' | 'lost';

export const plannedIn = (series: readonly SeriesPoint[]): readonly PlannedRequests[] =>
  series.flatMap(({ planned }) => planned ?? []);

/** Counts the requests that were still open after the short drain, so that a longer drain cannot raise the capacity. */
const unfinished = ({ open, overdue = 0 }: Requests): number => open + overdue;

/** @param standingQueue This many requests can still be open at the end without counting as lost. */
export function lostShare(all: readonly Requests[], standingQueue = 0): number {
  const lost = sum(
    all,
    (one) => one.asked - one.succeeded + (one.overdue ?? 0) - Math.min(unfinished(one), standingQueue),
  );
  return lost / (sum(all, ({ asked }) => asked) || 1);
}

/** Returns the rate of all jobs at which the hottest key is never free. No lock can exceed it. */
export function keyLimitHz(load: Hold & Pick<Plan, 'keys' | 'replay'> & { readonly keyChoice?: KeyChoice }): number {
  return 1000 / (load.holdMs * hottestShareOf({ ...load, keyChoice: load.keyChoice ?? 'uniform' }));
}

export function keyLimitOf(run: RunResult): number {
  const { calls, claims, workload, ttlMs, latencyUs } = run;
  if (calls !== undefined)
    return Math.min(...calls.hottestKeys.map(({ mostHz, askedRatio }) => (mostHz ?? Infinity) / askedRatio));
  // Other workloads skip some jobs, and a job blocks its key only until its lease ends.
  const isCutShort = longestGivenJobMs(run) > ttlMs && claims.lease === undefined && latencyUs.extend.count === 0;
  return claims.exclusion && /^(hold|counter)$/.test(workload) && !isCutShort ? keyLimitHz(run) : Infinity;
}

/** Returns the highest rate that the load itself allows: keys ÷ hold, or clients ÷ (hold + pause). */
export function ceilingOf(run: RunResult): { readonly hz: number; readonly of: 'keys' | 'clients' } {
  const { contenders, holdMs, thinkMs, load, keyChoice } = run;
  const keysHz = keyLimitOf(run);
  const jobMs = keysHz === Infinity ? 0 : holdMs;
  const clientsHz = subjectOf(run).recordsHolders
    ? (1000 * contenders) / (jobMs + (load.targetHz === null ? thinkMs : 0))
    : Infinity;
  // More clients cannot help a rate that the keys rule out.
  const isKeys = keyChoice !== 'own' && keysHz <= Math.max(clientsHz, load.targetHz ?? 0);
  return isKeys ? { hz: keysHz, of: 'keys' } : { hz: clientsHz, of: 'clients' };
}

/** Returns true if waiting clients have asked for the lock again. A user's lock shows this only in its commands. */
function hasPolled(run: RunResult): boolean {
  const { claims, tries, attempts, commandsPerGrant, topology } = run;
  if (claims.fifo === true || !subjectOf(run).recordsHolders) return false;
  return tries > attempts || (commandsPerGrant ?? 0) > commandsPerNode * topology.nodes;
}

/** However quickly its clients poll, random arrivals can leave a lock with the requests of this many ms. */
const leastStandingMs = 500;

/**
 * Returns the backlog that a polling lock can have at a rate that it sustains. Its clients sleep between two attempts,
 * so it reaches its full speed only if many of them wait. By Little's law, this backlog is the rate of the hottest key
 * times the retry delay.
 */
export function standingQueueOf(run: RunResult): number {
  const { load, retry, attempts } = run;
  if (load.targetHz === null || !hasPolled(run)) return 0;
  const sleeping = (load.targetHz * hottestShareOf(run) * Math.max(retry.maxMs, leastStandingMs)) / 1000;
  return Math.min(sleeping, mostStandingShare * attempts);
}

/**
 * Returns whether the backlog has grown throughout a run at a constant rate. It compares the lowest backlog of the last
 * two thirds, because a queue that is only long by chance becomes short again.
 * @param standingQueue A backlog up to this size is no overload. See `standingQueueOf`.
 */
export function backlogGrows(series: readonly SeriesPoint[], standingQueue = 0): boolean {
  const all = plannedIn(series);
  const third = Math.floor(all.length / 3);
  const finalBacklog = all.at(-1)?.backlog ?? 0;
  if (third === 0 || finalBacklog <= standingQueue) return false;
  const [middle, last] = [all.slice(-2 * third, -third), all.slice(-third)];
  const [before, after] = [middle, last].map((points) => Math.min(...points.map(({ backlog }) => backlog)));
  const asked = sum(middle, (one) => one.asked);
  const isGrowing =
    before >= leastGrowth && after >= 1.2 * before && after - before >= Math.max(leastGrowth, growingShare * asked);
  // Long calls also fill up during a short run, but they do not become slower.
  const meanUs = sum(middle, (one) => one.asked * (one.meanUs ?? 0)) / asked;
  // If only the longer drain let requests finish, any slowdown counts.
  const slowerFactor = middle.some(({ overdue }) => overdue) ? 1.01 : 1.5;
  const isSlower = meanUs > slowerFactor * Math.min(...all.map(({ minUs }) => minUs ?? Infinity));
  return isGrowing && finalBacklog >= last[0].backlog && (isSlower || middle.some(({ open }) => open > 0));
}

/** Returns why a constant rate was not sustained. Null if it was. */
export function overloadOf(rateHz: number, limitHz: number, hasKeptUp: boolean, lost: number): Overload | null {
  if (rateHz >= limitHz) return 'key';
  if (!hasKeptUp) return 'backlog';
  return lost > toleratedLoss ? 'lost' : null;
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
