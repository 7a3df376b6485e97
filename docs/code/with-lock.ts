import { randomUUID } from 'node:crypto';
import { store } from './single.js';

/** The mean time in ms between two attempts. A shorter one lets waiting clients send more commands. */
const retryMs = 20;
/** The share of the TTL that a client relies on, because the clock of a server can run faster. */
const trusted = 0.98;

export class LockTimeout extends Error {}

/** `signal` is aborted if the lock is lost. A job must then stop. */
export type Lease = NonNullable<Awaited<ReturnType<typeof store.take>>> & { signal: AbortSignal };

async function acquire(name: string, ttlMs: number, waitMs: number) {
  const deadline = performance.now() + waitMs;
  for (;;) {
    const owner = randomUUID();
    // The lease counts from before the request, because its answer can be late.
    const endsAt = performance.now() + trusted * ttlMs;
    let cause: unknown;
    try {
      const grant = await store.take(name, owner, ttlMs);
      if (grant !== null && performance.now() < endsAt - ttlMs / 2) return { grant, owner, endsAt };
      if (grant !== null) throw new Error('the answer took half of the lease');
    } catch (error) {
      cause = error;
      // The request can have taken the lock all the same.
      await store.release(name, owner).catch(() => {});
    }
    if (performance.now() >= deadline) throw new LockTimeout(`no lock ${name} within ${waitMs} ms`, { cause });
    await new Promise((resolve) => setTimeout(resolve, retryMs * (0.5 + Math.random())));
  }
}

/** Runs `job` under the lock, and renews the lease meanwhile. After a crash, nobody gets the lock for up to `ttlMs`. */
export async function withLock<T>(
  name: string,
  ttlMs: number,
  job: (lease: Lease) => Promise<T>,
  waitMs = 5_000,
): Promise<T> {
  const { grant, owner, endsAt } = await acquire(name, ttlMs, waitMs);
  const lost = new AbortController();
  const lose = () => lost.abort(new Error(`the lock ${name} is lost`));
  let expiry = setTimeout(lose, endsAt - performance.now());
  let isWorking = true;
  const renew = async () => {
    const nextEnd = performance.now() + trusted * ttlMs;
    const isExtended = await store.extend(name, owner, ttlMs).catch(() => null);
    if (!isWorking || lost.signal.aborted) return;
    if (isExtended === false) return lose();
    if (isExtended) {
      clearTimeout(expiry);
      expiry = setTimeout(lose, nextEnd - performance.now());
    }
    renewal = setTimeout(() => void renew(), isExtended ? nextEnd - performance.now() - (2 * ttlMs) / 3 : retryMs);
  };
  let renewal = setTimeout(() => void renew(), endsAt - performance.now() - (2 * ttlMs) / 3);
  try {
    return await job({ ...grant, signal: lost.signal });
  } finally {
    isWorking = false;
    clearTimeout(expiry);
    clearTimeout(renewal);
    // The job is done. If this fails, the lease ends by itself.
    await store.release(name, owner).catch(() => {});
  }
}

export const close = async () => store.close();
