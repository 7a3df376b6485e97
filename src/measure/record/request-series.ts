/** Adds up the request logs of all workers, to totals and to the points of a chart. */
import type { FaultRecord, Requests, SeriesPoint } from '../../contract/index.js';
import { samplesFor } from './histogram.js';
import { nsOfBucket, outcomeIndex, type LoggedRequests, type Slot } from './request-log.js';

const sum = (slots: readonly Slot[], of: (slot: Slot) => number): number =>
  slots.reduce((total, slot) => total + of(slot), 0);
const maxUsOf = (slots: readonly Slot[]): number => slots.reduce((ns, { maxNs }) => Math.max(ns, maxNs), 0) / 1000;

export function requestsIn(slots: readonly Slot[]): Requests {
  const [succeeded, gaveUp, failed, open] = Object.values(outcomeIndex).map((at) =>
    sum(slots, ({ outcomes }) => outcomes[at]),
  );
  return { asked: succeeded + gaveUp + failed + open, succeeded, gaveUp, failed, open };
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

function quantileUs(slots: readonly Slot[], ratio: number): number {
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
    count += requestsIn(slots).asked;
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

/** Adds the median wait before, during and after a fault. A slot that the fault only touches counts as during it. */
export function withMedians(fault: FaultRecord, logs: readonly LoggedRequests[], slotMs: number): FaultRecord {
  const { startedMs, healedMs } = fault;
  if (startedMs === null) return fault;
  const [first, last] = [Math.floor(startedMs / slotMs), Math.floor((healedMs ?? Infinity) / slotMs)];
  const medianOf = (from: number, until: number): number | null =>
    quantilesOf([logs.flatMap(({ slots }) => slots.slice(from, until))], 0.5)[0];
  return {
    ...fault,
    medianUs: { before: medianOf(0, first), during: medianOf(first, last + 1), after: medianOf(last + 1, Infinity) },
  };
}

export function withRequests(
  points: readonly SeriesPoint[],
  logs: readonly LoggedRequests[],
  slotMs: number,
): readonly SeriesPoint[] {
  const all = slotsByPoint(points, logs, slotMs);
  const [p50, p90, p99] = [0.5, 0.9, 0.99].map((ratio) => quantilesOf(all, ratio));
  let backlog = 0;
  return all.map((slots, at) => {
    const requests = requestsIn(slots);
    const known = (us: number): number | null => (requests.asked === 0 ? null : Math.round(us));
    backlog += requests.asked - sum(slots, ({ ended }) => ended);
    return {
      ...points[at],
      failed: requests.gaveUp + requests.failed,
      p50Us: p50[at],
      p90Us: p90[at],
      p99Us: p99[at],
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
