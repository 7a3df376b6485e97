/** Acquires a lock, runs a test job, and releases the lock. Reports each step as the client sees it. */
import { inspect } from 'node:util';
import { delay, nowMs, wallClock } from '../../base/clock.js';
import { errorOf, type LockError } from '../../user-code/user-code.js';
import type { HandleLock, ModuleLock } from '../../contract/index.js';
import { noteCaught } from './crash.js';
import type { FailedCall } from './history.js';
import { supplied } from './test-case.js';

export interface CallOrder {
  readonly name: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly jobMs: number;
  readonly fails: boolean;
  /** Interval in ms at which the job calls `extend` to renew its lease. Null if the job never does. */
  readonly extendAfterMs: number | null;
  /** Ends the job early. */
  readonly ends?: Promise<void> | undefined;
}

/** An event during one lock call. A lock may run the job more than once, so `job` is the index of the run. */
export type CallEvent = { readonly atMs: number } & (
  | {
      readonly kind: 'entered';
      readonly job: number;
      readonly fence: bigint | null;
      readonly reportedMs: number;
      readonly doubtful: string | null;
    }
  | { readonly kind: 'extending'; readonly job: number }
  | { readonly kind: 'extended'; readonly job: number; readonly reportedMs: number }
  | { readonly kind: 'left'; readonly job: number; readonly hasFailed: boolean; readonly isAborted: boolean }
  | { readonly kind: 'failed'; readonly job: number; readonly failure: FailedCall }
  | { readonly kind: 'returned'; readonly error: LockError | null }
);

/** Longest delay in ms that `setTimeout` supports. */
const longestTimerMs = 2 ** 31 - 1;

class JobFailure extends Error {
  override readonly message = 'this job fails on purpose, because lockbench tests what the lock does then';
}

/** Thrown by the `extend` of a strategy whose design allows no further renewal. That is not a failure. */
export class ExtensionRefused extends Error {}

interface Held {
  readonly fence?: unknown;
  readonly expiresAt?: unknown;
  readonly signal?: unknown;
}

/** Returns the fencing token of a lock. Null if it has none. */
export function fenceOf(held: unknown): bigint | null {
  const text = String((held as Held | undefined)?.fence);
  return /^\d+$/.test(text) ? BigInt(text) : null;
}

/**
 * Detects an `acquire` result that looks like a failure, such as `{ acquired: false }`. Returns the result as text, or
 * null if it looks like a success.
 */
function doubtfulIn(held: unknown): string | null {
  const meansBusy = (value: unknown): boolean =>
    value === false ||
    value === null ||
    (typeof value === 'string' && /^\w*(busy|taken|held|fail|timeout|denied)\w*$/i.test(value));
  if (typeof held !== 'object' || held === null) return meansBusy(held) ? inspect(held) : null;
  if (held instanceof Error) return `an ${held.name} as its result`;
  const field = Object.entries(held).find(([, value]) => meansBusy(value));
  return field === undefined ? null : `{ ${field[0]}: ${inspect(field[1])} }`;
}

function reportedEndMs(held: unknown): number {
  const { expiresAt } = (held ?? {}) as Held;
  return typeof expiresAt === 'number' ? nowMs() + expiresAt - wallClock().getTime() : Infinity;
}

/** Returns a promise that resolves when the lock aborts its `AbortSignal`, which means that the lease is lost. */
function lossOf(given: readonly unknown[]): Promise<'lost'> {
  const signal = given
    .flatMap((one) => [one, (one as Held | undefined)?.signal])
    .find((one) => one instanceof AbortSignal);
  return new Promise((resolve) => {
    if (signal?.aborted === true) resolve('lost');
    signal?.addEventListener('abort', () => resolve('lost'), { once: true });
  });
}

export async function runCall(
  lock: ModuleLock,
  { name, ttlMs, waitMs, jobMs, fails, extendAfterMs, ends }: CallOrder,
  report: (event: CallEvent) => void,
): Promise<void> {
  let jobs = 0;
  /** Time at which the latest job succeeded. Null while it runs, and if it has failed. */
  let succeededMs = null as number | null;
  const reportFailure = (failure: Omit<FailedCall, 'atMs'>): void => {
    const atMs = nowMs();
    report({ kind: 'failed', atMs, job: jobs - 1, failure: { ...failure, atMs } });
  };
  /** Reports an error of `extend` or `release`, and a falsy result of `extend`. What `release` returns means nothing. */
  const watched = async (operation: 'extend' | 'release', call: () => unknown): Promise<unknown> => {
    const calledMs = nowMs();
    try {
      const result = await call();
      if (operation === 'extend' && !result)
        reportFailure({ operation, calledMs, result: inspect(result), error: null });
      return result;
    } catch (thrown) {
      if (thrown instanceof ExtensionRefused) return false;
      reportFailure({ operation, calledMs, result: null, error: errorOf(thrown, supplied) });
      throw thrown;
    }
  };
  /**
   * Runs the job while the lock is held.
   * @param given The arguments that `withLock` passes to the job, or the result of `acquire`.
   */
  const work = async (given: readonly unknown[], extend?: HandleLock['extend']): Promise<void> => {
    const [held] = given;
    const job = jobs++;
    succeededMs = null;
    const lost = ends === undefined ? lossOf(given) : Promise.race([lossOf(given), ends.then(() => 'lost')]);
    let reportedMs = reportedEndMs(held);
    let isAborted = false;
    report({
      kind: 'entered',
      atMs: nowMs(),
      job,
      fence: fenceOf(held),
      reportedMs,
      doubtful: 'withLock' in lock ? null : doubtfulIn(held),
    });
    for (let leftMs = jobMs; leftMs > 0;) {
      const ms = Math.min(leftMs, extend === undefined ? longestTimerMs : extendAfterMs!);
      isAborted = (await Promise.race([delay(ms), lost])) === 'lost';
      leftMs = isAborted ? 0 : leftMs - ms;
      if (leftMs === 0 || extend === undefined) continue;
      report({ kind: 'extending', atMs: nowMs(), job });
      if (!(await watched('extend', () => extend.call(lock, held, ttlMs)))) return;
      // Most locks do not update `expiresAt` in `extend`, so use the value only if it has increased.
      const isNew = reportedEndMs(held) > reportedMs + 2;
      reportedMs = reportedEndMs(held);
      report({ kind: 'extended', atMs: nowMs(), job, reportedMs: isNew ? reportedMs : Infinity });
    }
    report({ kind: 'left', atMs: nowMs(), job, hasFailed: fails, isAborted });
    if (fails) throw new JobFailure();
    succeededMs = nowMs();
  };
  let error: LockError | null = null;
  try {
    if ('withLock' in lock) await lock.withLock(name, ttlMs, (...given: unknown[]) => work(given));
    else {
      const held = await lock.acquire(name, ttlMs, waitMs);
      const release = (): Promise<unknown> => watched('release', () => lock.release(held));
      if (held) await work([held], extendAfterMs === null ? undefined : lock.extend).finally(release);
    }
  } catch (thrown) {
    noteCaught(thrown);
    if (!(thrown instanceof JobFailure)) error = errorOf(thrown, supplied);
  }
  if ('withLock' in lock && error !== null && succeededMs !== null)
    reportFailure({ operation: 'withLock', calledMs: succeededMs, result: null, error });
  report({ kind: 'returned', atMs: nowMs(), error });
}
