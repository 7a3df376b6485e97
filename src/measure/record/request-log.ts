/**
 * Counts each request of one worker in the time slot of its planned start, for locks and for calls alike. Counting it at
 * its end would hide a stall, because only the quick requests end during one (coordinated omission).
 */
import type { Plan } from '../../contract/index.js';
import { bucketCount, bucketIndex, emptyHistogram, highestNs, lowestInBucket, recordNs } from './histogram.js';
import { windowIndex } from './shared.js';
import { shortDrainMs } from '../../rules/drain.js';

export const outcomeIndex = { succeeded: 0, gaveUp: 1, failed: 2, open: 3 } as const;
export type OutcomeIndex = (typeof outcomeIndex)[keyof typeof outcomeIndex];

export interface Slot<Buckets = ReadonlyMap<number, number>> {
  /** Number of the requests that were planned in this slot, by `outcomeIndex`. */
  readonly outcomes: number[];
  /** See `Requests.overdue`. Default: 0 */
  overdue?: number;
  /** True if these requests were calculated, and never sent. */
  readonly isAdded?: true;
  sumNs: number;
  /** The part of `sumNs` that belongs to requests that gave up or failed. Default: 0 */
  lostNs?: number;
  minNs: number;
  maxNs: number;
  /** A histogram of their times. See `nsOfBucket`. */
  readonly buckets: Buckets;
  /** Number of measured requests that have ended in this slot. */
  ended: number;
  /** Number of requests that have succeeded in this slot, also of the warm-up. */
  grants: number;
  /** Number of requests that have given up or failed in this slot, whenever they had begun. Default: 0 */
  gaveUp?: number;
  failed?: number;
}

/** The requests of one call, or all requests for a lock. */
export interface LoggedRequests {
  /** Null for a lock. */
  readonly call: string | null;
  readonly slots: readonly Slot[];
  /** The exact histogram of a call's times. Null for a lock, which has it in shared memory. */
  readonly responseNs: Float64Array | null;
}

const mostSlots = 120;
/** A slot joins 16 buckets of a full histogram into one, which leaves an error below 1 %. */
const joinedBits = 4;

export const bucketOfNs = (ns: number): number => bucketIndex(Math.min(highestNs, Math.round(ns))) >> joinedBits;
export const nsOfBucket = (bucket: number): number => lowestInBucket((2 * bucket + 1) << (joinedBits - 1));

export function slotMsOf({ machines, durationMs, faults }: Pick<Plan, 'machines' | 'durationMs' | 'faults'>): number {
  const isSlow = machines !== undefined || (durationMs >= 5000 && faults.length === 0);
  return Math.max(isSlow ? 1000 : 250, durationMs / mostSlots);
}

export class RequestLog {
  readonly #slots: readonly Slot<Uint32Array>[][];
  readonly #exact: readonly (Float64Array | null)[];

  /** @param window The start and the end of the measurement. See `Control`. */
  constructor(
    private readonly slotMs: number,
    private readonly window: Float64Array,
    private readonly calls: readonly (string | null)[] = [null],
  ) {
    this.#slots = calls.map(() => []);
    this.#exact = calls.map((call) => (call === null ? null : emptyHistogram()));
  }

  #slotAt(call: number, ns: number): Slot<Uint32Array> {
    const slots = this.#slots[call];
    const at = Math.floor((ns - this.window[windowIndex.openNs]) / 1e6 / this.slotMs);
    while (slots.length <= at) {
      const buckets = new Uint32Array((bucketCount >> joinedBits) + 1);
      slots.push({
        outcomes: [0, 0, 0, 0],
        sumNs: 0,
        lostNs: 0,
        minNs: Infinity,
        maxNs: 0,
        buckets,
        ended: 0,
        grants: 0,
        gaveUp: 0,
        failed: 0,
      });
    }
    return slots[at];
  }

  /** @param call An index into `calls`. */
  add(call: number, plannedNs: number, endNs: number, outcome: OutcomeIndex, isMeasured: boolean): void {
    const { window } = this;
    if (endNs >= window[windowIndex.openNs] && endNs < window[windowIndex.closeNs]) {
      const end = this.#slotAt(call, endNs);
      if (isMeasured) end.ended += 1;
      if (outcome === outcomeIndex.succeeded) end.grants += 1;
      else if (outcome === outcomeIndex.gaveUp) end.gaveUp = (end.gaveUp ?? 0) + 1;
      else if (outcome === outcomeIndex.failed) end.failed = (end.failed ?? 0) + 1;
    }
    if (!isMeasured) return;
    const slot = this.#slotAt(call, plannedNs);
    const ns = endNs - plannedNs;
    slot.outcomes[outcome] += 1;
    if (endNs > window[windowIndex.closeNs] + shortDrainMs * 1e6 && outcome === outcomeIndex.succeeded)
      slot.overdue = (slot.overdue ?? 0) + 1;
    slot.sumNs += ns;
    if (outcome === outcomeIndex.gaveUp || outcome === outcomeIndex.failed) slot.lostNs = (slot.lostNs ?? 0) + ns;
    slot.minNs = Math.min(slot.minNs, ns);
    slot.maxNs = Math.max(slot.maxNs, ns);
    slot.buckets[bucketOfNs(ns)] += 1;
    const exact = this.#exact[call];
    if (exact !== null) recordNs(exact, ns);
  }

  list(): readonly LoggedRequests[] {
    const sparse = (counts: Uint32Array): Slot['buckets'] =>
      counts.reduce((all, count, bucket) => (count === 0 ? all : all.set(bucket, count)), new Map<number, number>());
    return this.calls.map((call, at) => ({
      call,
      slots: this.#slots[at].map((slot) => ({ ...slot, buckets: sparse(slot.buckets) })),
      responseNs: this.#exact[at],
    }));
  }
}
