import { randomUUID } from 'node:crypto';
import { store } from './single.js';

/** The mean time in ms between two attempts. A shorter one lets waiting clients send more commands. */
const retryMs = 20;
/** The same after an error. It is longer, so that a server in trouble can recover. */
const backoffMs = 500;
/** The share of the TTL that a client relies on, because the clock of a server can run faster. */
const trusted = 0.98;

/** The job has not run. If the last attempt failed with an error, that error is the `cause`. */
export class LockTimeout extends Error {
  override name = 'LockTimeout';
}

/** `signal` is aborted if the lock is lost, or after `maxHoldMs`. A job must then stop. */
export type Lease = NonNullable<Awaited<ReturnType<typeof store.take>>> & { signal: AbortSignal };

/** Never rejects. Waits for one attempt, and makes three more in the background. If all fail, the lease expires. */
async function release(name: string, owner: string, retries = 3): Promise<void> {
  try {
    await store.release(name, owner);
  } catch (error) {
    if (retries === 0 || store.isPermanent(error)) return;
    setTimeout(() => void release(name, owner, retries - 1), 2 * backoffMs).unref();
  }
}

async function acquire(name: string, ttlMs: number, waitMs: number) {
  const deadline = performance.now() + waitMs;
  for (;;) {
    // Each attempt has its own owner, so that a late release cannot remove the lock of a later attempt.
    const owner = randomUUID();
    // The lease counts from before the request, because its answer can be late.
    const askedAt = performance.now();
    let cause: unknown;
    try {
      const grant = await store.take(name, owner, ttlMs);
      if (grant !== null && performance.now() - askedAt < ttlMs / 2) return { grant, owner, askedAt };
      if (grant !== null) throw new Error(`the answer took more than half of the TTL of ${ttlMs} ms`);
    } catch (error) {
      cause = error;
      // The request can have taken the lock all the same.
      await release(name, owner);
      if (store.isPermanent(error)) throw error;
    }
    const leftMs = deadline - performance.now();
    const why = cause === undefined ? 'it is taken' : (cause as Error).message;
    if (leftMs <= 0) throw new LockTimeout(`no lock ${name} within ${waitMs} ms: ${why}`, { cause });
    const pauseMs = (cause === undefined ? retryMs : backoffMs) * (0.5 + Math.random());
    await new Promise((resolve) => setTimeout(resolve, Math.min(pauseMs, leftMs)));
  }
}

/**
 * Runs `job` under the lock, and renews the lease meanwhile. The lock is not reentrant, and waiters have no order.
 * Settles as the job does, also if the lock was lost: call `signal.throwIfAborted()` before each step that needs it.
 * A process that stands still for two thirds of the TTL after that check can still work beside the next holder.
 * @param ttlMs After a crash, nobody gets the lock for up to this time
 * @param waitMs The last attempt starts at this time. With 0, there is one attempt
 * @param maxHoldMs After this time, `signal` is aborted and the renewal stops, so that a hung job loses the lock
 */
export async function withLock<T>(
  name: string,
  ttlMs: number,
  job: (lease: Lease) => Promise<T>,
  waitMs = 5_000,
  maxHoldMs = 3_600_000,
): Promise<T> {
  if (typeof name !== 'string' || name === '') throw new TypeError('the name of a lock must be a non-empty string');
  // A timer of Node cannot wait longer than 2 ** 31 - 1 ms.
  if (!(ttlMs >= 1 && ttlMs <= 2 ** 31 - 1)) throw new RangeError(`ttlMs must be from 1 ms to 24 days, not ${ttlMs}`);
  if (!(waitMs >= 0)) throw new RangeError(`waitMs must be 0 or more, not ${waitMs}`);
  if (!(maxHoldMs > 0)) throw new RangeError(`maxHoldMs must be more than 0, not ${maxHoldMs}`);
  ttlMs = Math.ceil(ttlMs);
  const { grant, owner, askedAt } = await acquire(name, ttlMs, waitMs);
  const holdUntil = performance.now() + maxHoldMs;
  const lost = new AbortController();
  let expiry: NodeJS.Timeout | undefined, renewal: NodeJS.Timeout | undefined, cause: unknown;
  let isWorking = true;
  const lose = (why: string) => lost.abort(new Error(`the lock ${name} is lost: ${why}`, { cause }));
  let endsAt = Infinity;
  const expire = () =>
    lose(endsAt < holdUntil ? 'it was not renewed in time' : `the job took more than ${maxHoldMs} ms`);
  // After a pause, the job goes on before any timer fires. So each look at the signal reads the clock.
  for (const key of ['aborted', 'reason', 'throwIfAborted'])
    Object.defineProperty(lost.signal, key, {
      get(): unknown {
        if (isWorking && performance.now() >= endsAt) expire();
        return Reflect.get(AbortSignal.prototype, key, lost.signal);
      },
    });
  const startLease = (from: number) => {
    endsAt = Math.min(from + trusted * ttlMs, holdUntil);
    cause = undefined;
    clearTimeout(expiry);
    // The expiry needs its own timer. A timer can fire early, so a shared one would renew the lease at `maxHoldMs`.
    expiry = setTimeout(expire, Math.max(0, endsAt - performance.now()));
    renewal = setTimeout(() => void renew(), Math.max(0, from + ttlMs / 3 - performance.now()));
  };
  const renew = async () => {
    if (lost.signal.aborted) return;
    const from = performance.now();
    const isExtended = await store.extend(name, owner, ttlMs).catch((error: unknown) => void (cause = error));
    if (!isWorking || lost.signal.aborted) return;
    if (isExtended === undefined) renewal = setTimeout(() => void renew(), Math.min(backoffMs, ttlMs / 20));
    else if (isExtended) startLease(from);
    else lose('the server no longer has it');
  };
  startLease(askedAt);
  try {
    return await job({ ...grant, signal: lost.signal });
  } finally {
    isWorking = false;
    clearTimeout(expiry);
    clearTimeout(renewal);
    await release(name, owner);
  }
}

/** Closes the connections for good. Call it after the last job has ended, because a running job loses its lock. */
export const close = async () => store.close();
