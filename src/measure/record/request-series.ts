/** Adds up the request logs of all workers, to totals and to the points of a chart. */
import type { FaultRecord, Requests, SeriesPoint } from '../../contract/index.js';
import { samplesFor } from './histogram.js';
import { nsOfBucket, outcomeIndex, type LoggedRequests, type Slot } from './request-log.js';
import { sum } from '../../base/sum.js';

const maxUsOf = (slots: readonly Slot[]): number => slots.reduce((ns, { maxNs }) => Math.max(ns, maxNs), 0) / 1000;

export function requestsIn(slots: readonly Slot[]): Requests {
  const [succeeded, gaveUp, failed, open] = Object.values(outcomeIndex).map((at) =>
    sum(slots, ({ outcomes }) => outcomes[at]),
  );
  const overdue = sum(slots, (slot) => slot.overdue ?? 0);
  return {
    asked: succeeded + gaveUp + failed + open,
    succeeded,
    gaveUp,
    failed,
    open,
    ...(overdue > 0 && { overdue }),
  };
}

/** Returns the slots of each point. A point can cover several slots, because lockbench may have been late. */
export function slotsByPoint(
  points: readonly SeriesPoint[],
  logs: readonly LoggedRequests[],
  slotMs: number,
): readonly (readonly Slot[])[] {
  const all = points.map((): Slot[] => []);
  for (const { slots } of logs)
    for (const [at, slot] of slots.entries())
      all.at(points.findIndex(({ tMs }) => tMs > (at + 0.5) * slotMs))?.push(slot);
  return all;
}

export function quantileUs(slots: readonly Slot[], ratio: number): number {
  if (ratio === 1) return maxUsOf(slots);
  let left = ratio * requestsIn(slots).asked;
  const buckets = slots.flatMap((slot) => [...slot.buckets]).sort(([a], [b]) => a - b);
  return Math.min(maxUsOf(slots), nsOfBucket(buckets.find(([, count]) => (left -= count) <= 0)![0]) / 1000);
}

/** Returns a quantile for each point, in us. Neighbouring points share their samples until they have enough for it. */
export function quantilesOf(points: readonly (readonly Slot[])[], ratio: number): readonly (number | null)[] {
  const ends: number[] = [];
  let count = 0;
  for (const [at, slots] of points.entries()) {
    count += requestsIn(slots.filter(({ isAdded }) => !isAdded)).asked;
    if (count < samplesFor(ratio)) continue;
    ends.push(at + 1);
    count = 0;
  }
  if (ends.length === 0) return points.map(() => null);
  return ends.with(-1, points.length).flatMap((end, at) => {
    const group = points.slice(ends[at - 1] ?? 0, end);
    return Array<number>(group.length).fill(quantileUs(group.flat(), ratio));
  });
}

function failedShareOf(slots: readonly Slot[]): number | null {
  const { asked, open, gaveUp, failed } = requestsIn(slots);
  return asked === open ? null : (gaveUp + failed) / (asked - open);
}

function openShareOf(slots: readonly Slot[]): number | null {
  const { asked, open } = requestsIn(slots);
  return asked === 0 ? null : open / asked;
}

/** Adds figures about the requests before, during and after a fault. A slot that the fault only touches counts as during it. */
export function withMedians(fault: FaultRecord, logs: readonly LoggedRequests[], slotMs: number): FaultRecord {
  const { startedMs, healedMs } = fault;
  if (startedMs === null) return fault;
  const first = Math.floor(startedMs / slotMs);
  const end = Math.floor((healedMs ?? Infinity) / slotMs) + 1;
  const between = (from: number, until: number): Slot[] => logs.flatMap(({ slots }) => slots.slice(from, until));
  const inPhases = (figureOf: (slots: readonly Slot[]) => number | null): NonNullable<FaultRecord['medianUs']> => ({
    before: figureOf(between(0, first)),
    during: figureOf(between(first, end)),
    after: figureOf(between(end, Infinity)),
  });
  return {
    ...fault,
    medianUs: inPhases((slots) => quantilesOf([slots], 0.5)[0]),
    failedShare: inPhases(failedShareOf),
    openShare: inPhases(openShareOf),
  };
}

export function withQuantiles(
  points: readonly SeriesPoint[],
  logs: readonly LoggedRequests[],
  slotMs: number,
): readonly SeriesPoint[] {
  const all = slotsByPoint(points, logs, slotMs);
  const [p50, p90, p99] = [0.5, 0.9, 0.99].map((ratio) => quantilesOf(all, ratio));
  return points.map((point, at) => ({ ...point, p50Us: p50[at], p90Us: p90[at], p99Us: p99[at] }));
}

export function withRequests(
  points: readonly SeriesPoint[],
  logs: readonly LoggedRequests[],
  slotMs: number,
): readonly SeriesPoint[] {
  const all = slotsByPoint(points, logs, slotMs);
  let backlog = 0;
  return withQuantiles(points, logs, slotMs).map((point, at) => {
    const slots = all[at];
    const requests = requestsIn(slots);
    const known = (us: number): number | null => (requests.asked === 0 ? null : Math.round(us));
    backlog += requests.asked - sum(slots, ({ ended }) => ended);
    return {
      ...point,
      failed: requests.gaveUp + requests.failed,
      ended: { gaveUp: sum(slots, ({ gaveUp = 0 }) => gaveUp), failed: sum(slots, ({ failed = 0 }) => failed) },
      planned: {
        ...requests,
        minUs: known(Math.min(...slots.map(({ minNs }) => minNs)) / 1000),
        meanUs: known(sum(slots, ({ sumNs }) => sumNs) / requests.asked / 1000),
        maxUs: known(maxUsOf(slots)),
        backlog,
      },
    };
  });
}

/**
 * Returns the points of one call of a mix.
 * @param share The call's share of all requests.
 */
export function seriesOfCall(
  points: readonly SeriesPoint[],
  logs: readonly LoggedRequests[],
  slotMs: number,
  share: number,
): readonly SeriesPoint[] {
  const all = slotsByPoint(points, logs, slotMs);
  return withRequests(points, logs, slotMs).map((point, at) => ({
    ...point,
    grants: sum(all[at], ({ grants }) => grants),
    errors: point.planned!.failed,
    ...(point.wantedHz !== undefined && { wantedHz: share * point.wantedHz }),
  }));
}
