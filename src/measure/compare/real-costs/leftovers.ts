/**
 * Finds what jobs leave on a real server. An item stays if it does not expire within an hour, or if the client keeps
 * renewing it. It is a leak only if a second batch of jobs adds such items too, which a small pool does not.
 */
import { delay, nowMs } from '../../../base/clock.js';
import type { Leak } from '../../../contract/index.js';
import type { ServerItem } from './server-items.js';

const jobsOfBatch = 100;
/** Fewer items than this can belong to releases that are still under way. */
const leastItems = 3;
/** Short, so that a renewal comes soon. Long enough that a pause of a few seconds ends no lease that is renewed. */
const ttlMs = 9_000;
const longestWatchMs = 25_000;
const lookEveryMs = 500;
/** etcd tells the rest of a lease in whole seconds, so only a larger step proves a renewal. */
const leastRenewalMs = 2_000;
const hourMs = 3_600_000;

interface LeftoverSource {
  runJobs(count: number, ttlMs: number): Promise<unknown>;
  list(): Promise<readonly ServerItem[]>;
}

type Batches = readonly (readonly ServerItem[])[];

const keyOf = ({ what, id }: ServerItem): string => `${what} ${id}`;

/** Returns the kinds of items that each batch has added. */
function leaksIn(batches: Batches): readonly Leak[] {
  const kinds = new Set(batches.flat().map(({ what }) => what));
  return [...kinds].flatMap((what) => {
    const count = Math.min(...batches.map((items) => items.filter((item) => item.what === what).length));
    return count < leastItems ? [] : { what, perThousandJobs: (1000 * count) / jobsOfBatch, origin: null };
  });
}

async function addedByBatch(source: LeftoverSource): Promise<readonly ServerItem[]> {
  const known = new Set((await source.list()).map(keyOf));
  await source.runJobs(jobsOfBatch, ttlMs);
  return (await source.list()).filter((item) => !known.has(keyOf(item)));
}

export async function findLeftovers(source: LeftoverSource, signal: AbortSignal): Promise<readonly Leak[]> {
  let batches: Batches = [await addedByBatch(source)];
  if (leaksIn(batches).length === 0) return [];
  batches = [...batches, await addedByBatch(source)];
  const startMs = nowMs();
  while (leaksIn(batches).length > 0) {
    await delay(lookEveryMs);
    signal.throwIfAborted();
    const ends = new Map((await source.list()).map((item) => [keyOf(item), item.endMs]));
    const stays = (item: ServerItem): boolean =>
      (ends.get(keyOf(item)) ?? 0) > Math.min(nowMs() + hourMs, item.endMs + leastRenewalMs);
    batches = batches.map((items) => items.filter((item) => ends.has(keyOf(item))));
    // The client gets one TTL to clean up.
    const watchMs = batches.flat().every(stays) ? ttlMs : longestWatchMs;
    if (nowMs() > startMs + watchMs) return leaksIn(batches.map((items) => items.filter(stays)));
  }
  return [];
}
