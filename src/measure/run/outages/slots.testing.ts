import { bucketOfNs, type LoggedRequests, type Slot } from '../../record/request-log.js';

/** The requests of one time slot. Each one has taken `ms`. */
type WrittenSlot = Partial<Record<'succeeded' | 'gaveUp' | 'failed' | 'ms', number>>;

/** The keys are the indices of the slots. A missing slot has no request. */
export type WrittenSlots = Readonly<Record<number, WrittenSlot>>;

function slotOf({ succeeded = 0, gaveUp = 0, failed = 0, ms = 1 }: WrittenSlot = {}): Slot {
  const count = succeeded + gaveUp + failed;
  const ns = ms * 1e6;
  return {
    outcomes: [succeeded, gaveUp, failed, 0],
    sumNs: count * ns,
    lostNs: (gaveUp + failed) * ns,
    minNs: ns,
    maxNs: ns,
    buckets: new Map([[bucketOfNs(ns), count]]),
    ended: count,
    grants: succeeded,
  };
}

/** Returns the request log of one worker. */
export function logOf(written: WrittenSlots): LoggedRequests {
  const length = Math.max(0, ...Object.keys(written).map(Number)) + 1;
  return { call: null, responseNs: null, slots: Array.from({ length }, (_, at) => slotOf(written[at])) };
}
