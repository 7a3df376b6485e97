/**
 * Corrects the coordinated omission of a closed loop. In an outage, its clients stop asking, so the worst time of the
 * run has the fewest samples. This file adds the requests that they would have sent at their earlier pace. Each one
 * waits until the outage ends, or fails after the same time as the real ones.
 */
import { lengthOf, overlapOf, type Span } from '../../../rules/outages.js';
import type { MeasuredOutage, UnsentRequests } from '../../../contract/index.js';
import { emptyHistogram, recordManyNs } from '../../record/histogram.js';
import {
  bucketOfNs,
  outcomeIndex,
  type LoggedRequests,
  type OutcomeIndex,
  type Slot,
} from '../../record/request-log.js';
import { requestsIn } from '../../record/request-series.js';
import { sum } from '../../../base/sum.js';

export interface ClosedLoop {
  readonly logs: readonly LoggedRequests[];
  readonly slotMs: number;
  readonly clients: number;
  /** The time at which lockbench began to prepare the first fault. Without a fault, the start of the first outage. */
  readonly faultMs: number;
  readonly warmup: { readonly grants: number; readonly fromMs: number };
}

export interface Correction {
  readonly unsent: UnsentRequests;
  readonly waits: Float64Array;
  /** The added requests, by the time slot of their planned start. */
  readonly slots: readonly Slot[];
}

/** The added requests of one slot get at most this many different times. */
const mostSteps = 250;

const slotsOf = ({ logs }: ClosedLoop, from: number, until: number): Slot[] =>
  logs.flatMap(({ slots }) => slots.slice(from, until));

function lostIn(slots: readonly Slot[]): number {
  const { gaveUp, failed } = requestsIn(slots);
  return gaveUp + failed;
}

/** Returns the requests per ms of all clients before the fault. */
function paceOf(loop: ClosedLoop): number {
  const count = Math.floor(loop.faultMs / loop.slotMs);
  const { asked } = requestsIn(slotsOf(loop, 0, count));
  if (asked > 0) return asked / (count * loop.slotMs);
  if (loop.warmup.grants > 0) return loop.warmup.grants / -loop.warmup.fromMs;
  const { succeeded } = requestsIn(slotsOf(loop, count, count + 1));
  return succeeded > loop.clients && loop.faultMs > 0 ? succeeded / loop.faultMs : 0;
}

/** Returns the mean time after which the real requests of an outage have failed. Infinity if most of them waited on. */
function patienceMsOf(loop: ClosedLoop, { fromMs, untilMs }: Span): number {
  const { slotMs, clients } = loop;
  const inside = slotsOf(loop, Math.ceil(fromMs / slotMs), Math.floor(untilMs / slotMs));
  const touched = slotsOf(loop, Math.floor(fromMs / slotMs), Math.ceil(untilMs / slotMs));
  const slots = lostIn(inside) >= clients ? inside : touched;
  const lost = lostIn(slots);
  if (lost === 0) return Infinity;
  const meanMs = sum(slots, ({ lostNs = 0 }) => lostNs) / lost / 1e6;
  // A broken connection fails the requests that were under way. That says nothing about later ones.
  const failedOnlyAtStart = lostIn(inside) === 0 && meanMs < (untilMs - fromMs) / 4;
  return failedOnlyAtStart && lost <= clients ? Infinity : meanMs;
}

class AddedRequests {
  readonly waits = emptyHistogram();
  readonly slots: Slot<Map<number, number>>[] = [];

  add(at: number, waitMs: number, outcome: OutcomeIndex, count: number): void {
    while (this.slots.length <= at) {
      const outcomes = [0, 0, 0, 0];
      this.slots.push({
        isAdded: true,
        outcomes,
        sumNs: 0,
        minNs: Infinity,
        maxNs: 0,
        buckets: new Map(),
        ended: 0,
        grants: 0,
      });
    }
    const slot = this.slots[at];
    const ns = waitMs * 1e6;
    slot.outcomes[outcome] += count;
    slot.maxNs = Math.max(slot.maxNs, ns);
    slot.buckets.set(bucketOfNs(ns), (slot.buckets.get(bucketOfNs(ns)) ?? 0) + count);
    recordManyNs(this.waits, ns, count);
  }

  /** Adds requests whose planned starts are spread evenly over `part`. */
  spread(at: number, part: Span, count: number, outage: MeasuredOutage, patienceMs: number): void {
    const steps = Math.min(count, mostSteps);
    const outcomeAtEnd = outage.hasEnded ? outcomeIndex.succeeded : outcomeIndex.open;
    for (let step = 0; step < steps; step += 1) {
      const leftMs = outage.untilMs - part.fromMs - (lengthOf(part) * (step + 0.5)) / steps;
      const share = Math.floor((count * (step + 1)) / steps) - Math.floor((count * step) / steps);
      if (patienceMs < leftMs) this.add(at, patienceMs, outcomeIndex.failed, share);
      else this.add(at, leftMs, outcomeAtEnd, share);
    }
  }
}

/** Returns null if no outage followed the fault, or if the clients had no pace before it. */
export function correctionOf(loop: ClosedLoop, outages: readonly MeasuredOutage[]): Correction | null {
  const { slotMs, faultMs, clients } = loop;
  const pace = paceOf(loop);
  const ofFault = outages.filter(({ untilMs }) => untilMs > faultMs);
  if (pace === 0 || ofFault.length === 0) return null;
  const added = new AddedRequests();
  let surplus = 0;
  for (const outage of ofFault) {
    const first = Math.floor(outage.fromMs / slotMs);
    const end = Math.ceil(outage.untilMs / slotMs);
    const lost = lostIn(slotsOf(loop, first, end));
    const due = Math.round(pace * lengthOf(outage));
    surplus += Math.max(0, lost - due);
    // Each client has also sent the request that was under way when the outage ended.
    const missing = Math.max(0, due - lost - clients);
    const missingUntil = (ms: number): number => Math.round((missing * (ms - outage.fromMs)) / lengthOf(outage));
    const patienceMs = patienceMsOf(loop, outage);
    for (let at = first; at < end; at += 1) {
      const part = overlapOf(outage, { fromMs: at * slotMs, untilMs: (at + 1) * slotMs });
      added.spread(at, part, missingUntil(part.untilMs) - missingUntil(part.fromMs), outage, patienceMs);
    }
  }
  const { asked, failed, open } = requestsIn(added.slots);
  if (asked === 0 && surplus === 0) return null;
  return { unsent: { count: asked, failed, open, surplus }, waits: added.waits, slots: added.slots };
}
