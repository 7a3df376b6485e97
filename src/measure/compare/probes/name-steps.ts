/** The steps of a client process that hold several lock names at the same time. */
import { delay, nowMs } from '../../../base/clock.js';
import type { ModuleLock } from '../../../contract/index.js';
import { acquire, tryLock, type Release } from '../real-costs/take-lock.js';
import { probeSizes } from '../../../contract/probes.js';

export type TwoNames = readonly [held: string, asked: string];

const ttlMs = 10_000;
/** No lock with this TTL expires or is renewed during a probe. */
export const lastingTtlMs = 600_000;
/** Keeps the held locks reachable, as their running jobs would. */
const kept: Release[] = [];
const retryMs = 20;
/** A name counts as blocked after this time. */
const blockedMs = 1000;
/** The time for a waiter to notice a release, and for the search for a pair. */
const longestMs = 3000;

const within = (ms: number, work: Promise<boolean>): Promise<boolean> =>
  Promise.race([work, delay(ms).then(() => false)]);

/** Asks until the lock is granted. Null if `isOver` comes first. */
async function insist(lock: ModuleLock, name: string, isOver: () => boolean): Promise<Release | null> {
  while (!isOver()) {
    const release = await tryLock(lock, name, ttlMs).catch(() => null);
    if (release !== null) return release;
    await delay(retryMs);
  }
  return null;
}

/** Waits until `count` has reached `wanted`, or has not changed for `quietMs`. */
async function untilQuiet(count: () => number, wanted: number, quietMs: number): Promise<void> {
  // Counts turns instead of time, so that a process that stalls waits longer.
  for (let quiet = 0; quiet < quietMs / retryMs && count() < wanted;) {
    const before = count();
    await delay(retryMs);
    quiet = count() === before ? quiet + 1 : 0;
  }
}

/**
 * Acquires all names, and never releases them. Returns false if the lock refuses one, throws, or grants none for
 * `quietMs`.
 */
export async function keepAll(lock: ModuleLock, names: readonly string[], quietMs: number): Promise<boolean> {
  const open = [...names];
  let granted = 0;
  const caller = async (): Promise<void> => {
    for (let name = open.pop(); name !== undefined; name = open.pop()) {
      const release = await tryLock(lock, name, lastingTtlMs).catch(() => null);
      if (release === null) return;
      kept.push(release);
      granted += 1;
    }
  };
  const callers = Promise.all(Array.from({ length: probeSizes.callers }, caller));
  await Promise.race([callers, untilQuiet(() => granted, names.length, quietMs)]);
  return granted === names.length;
}

/** Keeps each job inside until no further one has begun for `quietMs`. Returns their number. */
export async function countInside(lock: ModuleLock, names: readonly string[], quietMs: number): Promise<number> {
  let inside = 0;
  let isOver = false;
  const jobs = names.map(async (name) => {
    const release = await insist(lock, name, () => isOver);
    inside += 1;
    return release;
  });
  await untilQuiet(() => inside, names.length, quietMs);
  const count = inside;
  isOver = true;
  await Promise.race([Promise.allSettled(jobs.map(async (job) => (await job)?.())), delay(longestMs)]);
  return count;
}

async function runJob(lock: ModuleLock, name: string): Promise<boolean> {
  const untilMs = nowMs() + blockedMs + longestMs;
  const release = await insist(lock, name, () => nowMs() > untilMs);
  await release?.();
  return release !== null;
}

/** Holds one name, and asks for the others in turn. Returns the first whose job runs only after the release. */
async function firstBlocked(
  lock: ModuleLock,
  held: string,
  others: readonly string[],
  untilMs = Infinity,
): Promise<string | null> {
  const release = await acquire(lock, held, ttlMs);
  for (const name of others) {
    if (nowMs() > untilMs) break;
    const job = runJob(lock, name);
    if (await within(blockedMs, job)) continue;
    await release();
    if (await within(longestMs, job)) return name;
    throw new Error('a name stayed busy without a holder');
  }
  await release();
  return null;
}

export async function findPair(lock: ModuleLock, names: readonly string[]): Promise<TwoNames | null> {
  const untilMs = nowMs() + longestMs;
  for (const [at, held] of names.entries()) {
    const asked = await firstBlocked(lock, held, names.slice(at + 1), untilMs);
    if (asked !== null) return [held, asked];
    if (nowMs() > untilMs) break;
  }
  return null;
}

/** Returns true if a job that is quick alone waits for the holder of another name. */
export async function excludes(lock: ModuleLock, [held, asked]: TwoNames): Promise<boolean> {
  if (!(await within(blockedMs / 2, runJob(lock, asked))))
    throw new Error('a single job was already too slow for this probe');
  return (await firstBlocked(lock, held, [asked])) !== null;
}

/**
 * Asks for a name that another process holds, and returns whether it was granted. Jobs on other names show meanwhile
 * that this process had the time for it. A request that is still open gives its lock back as soon as it gets it.
 */
export function getsHeld(lock: ModuleLock, name: string, otherJob: () => Promise<void>): Promise<boolean> {
  const asking = tryLock(lock, name, ttlMs).catch(() => null);
  const others = Promise.allSettled([otherJob().then(otherJob).then(otherJob), delay(blockedMs / 10)]);
  const granted = asking.then((release) => (void release?.().catch(() => {}), release !== null));
  return within(2 * blockedMs, Promise.race([granted, others.then(() => false)]));
}
