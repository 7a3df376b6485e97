/** Takes a user's lock in the same way, whether it has `withLock` or `acquire`. */
import { delay } from '../../../base/clock.js';
import type { ModuleLock } from '../../../contract/index.js';

const mostTries = 100;
const pauseMs = 10;

export type Release = () => Promise<unknown>;

/** Returns the function that releases the lock. Null if the lock is busy. */
export async function tryLock(own: ModuleLock, name: string, ttlMs: number): Promise<Release | null> {
  if (!('withLock' in own)) {
    const held = await own.acquire(name, ttlMs, ttlMs);
    return held ? async () => own.release(held) : null;
  }
  return new Promise((resolve, reject) => {
    const job = (): Promise<void> =>
      new Promise((end) =>
        resolve(() => {
          end();
          return ended;
        }),
      );
    const ended: Promise<unknown> = Promise.resolve(own.withLock(name, ttlMs, job));
    ended.then(() => resolve(null), reject);
  });
}

/** Asks again while the lock is busy, because the previous job may not have waited for its release. */
export async function acquire(lock: ModuleLock, name: string, ttlMs: number): Promise<Release> {
  for (let tries = 0; tries < mostTries; tries += 1) {
    const release = await tryLock(lock, name, ttlMs);
    if (release !== null) return release;
    await delay(pauseMs);
  }
  throw new Error('the lock stayed busy without a holder');
}
