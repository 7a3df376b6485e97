/** Divides a long round into blocks of time. Their variation gives the intervals that several short rounds would give. */
import { sum } from '../../base/sum.js';
import type { TimeBlock } from '../../contract/index.js';
import type { LoggedRequests } from '../record/request-log.js';
import { quantileUs, requestsIn } from '../record/request-series.js';

/** More blocks would be shorter than the waits, and no longer independent. */
const mostBlocks = 6;
const leastBlocks = 3;

/** Returns the edges of the blocks in ms from the start, with 0 and the end. A short round is one block. */
export function blockEdgesMs(windowMs: number, slotMs: number): readonly number[] {
  const slots = Math.floor(windowMs / slotMs);
  const count = slots < leastBlocks ? 1 : Math.min(mostBlocks, slots);
  return [...Array.from({ length: count }, (_, at) => slotMs * Math.round((at * slots) / count)), windowMs];
}

/** @param jobs The number of jobs in each block. */
export function timeBlocksOf(
  edgesMs: readonly number[],
  jobs: readonly number[],
  logs: readonly LoggedRequests[],
  slotMs: number,
): readonly TimeBlock[] {
  return jobs.map((count, at) => {
    const [from, until] = [Math.round(edgesMs[at] / slotMs), Math.ceil(edgesMs[at + 1] / slotMs - 1e-6)];
    const slots = logs.flatMap((log) => log.slots.slice(from, until));
    const { asked, gaveUp, failed } = requestsIn(slots);
    const [p50, p90, p99, max] = [0.5, 0.9, 0.99, 1].map((ratio) => (asked === 0 ? 0 : quantileUs(slots, ratio)));
    return {
      throughputHz: (1000 * count) / (edgesMs[at + 1] - edgesMs[at]),
      requests: asked,
      failed: gaveUp + failed,
      waitUs: asked === 0 ? null : { mean: sum(slots, ({ sumNs }) => sumNs) / asked / 1000, p50, p90, p99, max },
    };
  });
}
