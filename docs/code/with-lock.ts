import { randomUUID } from 'node:crypto';
import { store } from './single.js';

/** Mean delay between two attempts to acquire. With a shorter delay, waiting clients send more commands. */
export const retryMs = 20;
/** Mean delay after an error. It is longer, so that a struggling server can recover. */
const backoffMs = 500;
/** Fraction of the TTL that the client relies on. The rest allows for a server clock that runs fast. */
const trusted = 0.98;

/** The lock was not acquired in time, so the job did not run. `cause` is the last attempt's error, if any. */
export class LockTimeout extends Error {
  override name = 'LockTimeout';
}

/** `signal` is aborted if the lock is lost, or after `maxHoldMs`. A job must then stop. */
export type Lease = NonNullable<Awaited<ReturnType<typeof store.take>>> & { signal: AbortSignal };

let hasWarned = false;

/**
 * Releases the lock, and never rejects. Retries three times in the background, then leaves the lease to expire.
 * @param isHeld False after a failed attempt, whose caller gets the error anyway
 */
async function release(name: string, owner: string, isHeld = true, retries = 3): Promise<void> {
  try {
    await store.release(name, owner);
  } catch (error) {
    if (!store.isPermanent(error)) {
      if (retries > 0) setTimeout(() => void release(name, owner, isHeld, retries - 1), 2 * backoffMs).unref();
    } else if (isHeld && !hasWarned) {
      hasWarned = true;
      process.emitWarning(
        `Locks stay held until they expire, because they cannot be released: ${(error as Error).message}`,
        'LockWarning',
      );
    }
  }
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export async function acquire(name: string, ttlMs: number, waitMs: number, take = store.take, pause = sleep) {
  const deadline = performance.now() + waitMs;
  for (;;) {
    // Each attempt has its own owner, so that a late release cannot remove the lock of a later attempt.
    const owner = randomUUID();
    // Count the lease from before the request, because the reply can be delayed.
    const askedAt = performance.now();
    let cause: unknown;
    try {
      const grant = await take(name, owner, ttlMs);
      if (grant !== null && performance.now() - askedAt < ttlMs / 2) return { grant, owner, askedAt };
      if (grant !== null) throw new Error(`the reply took more than half of the TTL of ${ttlMs} ms`);
    } catch (error) {
      cause = error;
      // The request may have acquired the lock despite the error.
      await release(name, owner, false);
      if (store.isPermanent(error)) throw error;
    }
    const leftMs = deadline - performance.now();
    const why = cause === undefined ? 'it is already held' : (cause as Error).message;
    if (leftMs <= 0) throw new LockTimeout(`could not acquire ${name} within ${waitMs} ms: ${why}`, { cause });
    const pauseMs = (cause === undefined ? retryMs : backoffMs) * (0.5 + Math.random());
    await pause(Math.min(pauseMs, leftMs));
  }
}

/** After a stall, the job resumes before any timer fires, so every read of the signal must check the clock. */
function controllerWith(checkClock: () => unknown): AbortController {
  const controller = new AbortController();
  for (const key of ['aborted', 'reason', 'throwIfAborted'])
    Object.defineProperty(controller.signal, key, {
      get(): unknown {
        checkClock();
        return Reflect.get(AbortSignal.prototype, key, controller.signal);
      },
    });
  return controller;
}

/**
 * Runs `job` under the lock, and renews the lease while it runs. The lock is neither reentrant nor fair.
 *
 * Returns the job's result or error, even if the lock was lost, so call `signal.throwIfAborted()` before each step that
 * needs the lock. A process that stalls for two thirds of the TTL after that check can still overlap with the next
 * holder. Check `signal` itself: after a stall, a copy from `AbortSignal.any` is aborted only once the timers have run.
 *
 * Each waiter polls by itself. For more than about 1,000 waiters on one name, queue the calls in your process first.
 * @param ttlMs Lease duration. After a crash, nobody can acquire the lock for up to this long
 * @param waitMs How long to keep retrying. The last attempt starts at this time, and 0 means a single attempt
 * @param maxHoldMs After this long, `signal` is aborted and renewals stop, so that a hung job loses the lock
 */
export async function withLock<T>(
  name: string,
  ttlMs: number,
  job: (lease: Lease) => Promise<T>,
  waitMs = 5_000,
  maxHoldMs = 3_600_000,
): Promise<T> {
  if (typeof name !== 'string' || name === '') throw new TypeError('the name of a lock must be a non-empty string');
  // Node's timers cannot wait longer than 2 ** 31 - 1 ms.
  if (!(ttlMs >= 1 && ttlMs <= 2 ** 31 - 1)) throw new RangeError(`ttlMs must be from 1 ms to 24 days, not ${ttlMs}`);
  if (!(waitMs >= 0)) throw new RangeError(`waitMs must be 0 or more, not ${waitMs}`);
  if (!(maxHoldMs > 0)) throw new RangeError(`maxHoldMs must be more than 0, not ${maxHoldMs}`);
  ttlMs = Math.ceil(ttlMs);
  const { grant, owner, askedAt } = await acquire(name, ttlMs, waitMs);
  const holdUntil = performance.now() + maxHoldMs;
  let lost: AbortController | undefined;
  let expiry: NodeJS.Timeout | undefined, renewal: NodeJS.Timeout | undefined, cause: unknown;
  let isWorking = true;
  const lose = (why: string) => controller().abort(new Error(`the lock ${name} is lost: ${why}`, { cause }));
  let endsAt = Infinity;
  const expire = () =>
    lose(endsAt < holdUntil ? 'it was not renewed in time' : `the job took more than ${maxHoldMs} ms`);
  const checkClock = () => isWorking && performance.now() >= endsAt && expire();
  // A signal is slow to create, so a job that never reads it gets none.
  const controller = (): AbortController => (lost ??= controllerWith(checkClock));
  const startLease = (from: number) => {
    endsAt = Math.min(from + trusted * ttlMs, holdUntil);
    cause = undefined;
    clearTimeout(expiry);
    // The expiry needs its own timer. A timer can fire early, so a shared one would renew the lease at `maxHoldMs`.
    expiry = setTimeout(expire, Math.max(0, endsAt - performance.now()));
    renewal = setTimeout(() => void renew(), Math.max(0, from + ttlMs / 3 - performance.now()));
  };
  const renew = async () => {
    if (controller().signal.aborted) return;
    const from = performance.now();
    const isExtended = await store.extend(name, owner, ttlMs).catch((error: unknown) => void (cause = error));
    if (!isWorking || controller().signal.aborted) return;
    if (isExtended === undefined) renewal = setTimeout(() => void renew(), Math.min(backoffMs, ttlMs / 20));
    else if (isExtended) startLease(from);
    else lose('the server no longer has it');
  };
  startLease(askedAt);
  try {
    return await job({
      ...grant,
      get signal() {
        return controller().signal;
      },
      set signal(value) {
        Object.defineProperty(this, 'signal', { value, writable: true });
      },
    });
  } finally {
    isWorking = false;
    clearTimeout(expiry);
    clearTimeout(renewal);
    await release(name, owner);
  }
}

/** Closes the connections permanently. Call it after the last job has finished, or that job loses its lock. */
export const close = async () => store.close();
