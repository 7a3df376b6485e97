/**
 * `util.debounce` and `util.throttle` in virtual time. The originals use internal timers that cannot be replaced, so
 * here they only check the arguments and hold the waiting calls.
 */
import timers from 'node:timers';
import { builtin } from './replacements.js';

type Callback = (...args: unknown[]) => unknown;
type Wrapper = Callback & Record<'cancel' | 'flush', Callback> & { unref(): Wrapper; readonly pending: unknown };
type Limits = Partial<Record<'concurrency' | 'maxPending', number> & { overflow: string; strict: boolean }>;

const original = { ...builtin('node:util') } as Record<'debounce' | 'throttle', (...args: unknown[]) => Wrapper>;
const neverMs = 2 ** 31 - 1;
/** Has used up its only call, so that it rejects all further ones with the error of Node.js for a dropped call. */
const drop = original.throttle(() => {}, 1, neverMs, { overflow: 'drop' });
drop();

/** Returns a debounced function whose calls wait until `flush` is called. */
const holding = (fn: Callback, options?: object): Wrapper => original.debounce(fn, neverMs, options).unref();

/** Gives `call` the methods and getters of `wrapper`, except for those that `own` has. */
function withProperties(call: Callback, wrapper: Wrapper, own: object): Callback {
  const parts = [wrapper, { ref: () => call, unref: () => call }, own];
  return Object.defineProperties(call, Object.assign({}, ...parts.map(Object.getOwnPropertyDescriptors)));
}

export function debounce(fn: Callback, waitMs: number, options?: object): Callback {
  original.debounce(fn, waitMs, options);
  const held = holding((...args) => fn.apply(debounced, args), options);
  let timer: NodeJS.Timeout | undefined;
  const end = (method: 'cancel' | 'flush', reason?: unknown): void => {
    timers.clearTimeout(timer);
    held[method](reason);
  };
  const debounced: Callback = (...args) => {
    timers.clearTimeout(timer);
    // After a leading call, nothing is pending, and only `cancel` ends the wait.
    timer = timers.setTimeout(() => end(held.pending === null ? 'cancel' : 'flush'), waitMs);
    return held(...args);
  };
  return withProperties(debounced, held, {
    cancel: (reason: unknown) => end('cancel', reason),
    flush: () => (held.pending === null ? undefined : end('flush')),
  });
}

export function throttle(
  nowMs: () => number,
  ...[fn, limit, intervalMs, options = {}]: [Callback, number, number, (Limits & { signal?: AbortSignal })?]
): Callback {
  const unused = original.throttle(fn, limit, intervalMs, options);
  const { concurrency = Infinity, maxPending = Infinity, overflow, signal, strict = false } = options;
  const queue: Wrapper[] = [];
  /** For each call that counts against `limit`, the time at which it stops counting. */
  let endsMs: number[] = [];
  let activeCount = 0;
  let timer: NodeJS.Timeout | undefined;
  const hasCapacity = (): boolean => {
    endsMs = endsMs.filter((ms) => ms > nowMs());
    return endsMs.length < limit && activeCount < concurrency;
  };
  const hasImmediateCapacity = (): boolean => signal?.aborted !== true && queue.length === 0 && hasCapacity();
  const drain = (): void => {
    while (queue.length > 0 && hasCapacity()) queue.shift()?.flush();
    if (queue.length === 0 || activeCount >= concurrency) return;
    timer ??= timers.setTimeout(() => {
      timer = undefined;
      drain();
    }, endsMs[0] - nowMs());
  };
  const start: Callback = (...args) => {
    endsMs.push(strict || endsMs.length === 0 ? nowMs() + intervalMs : endsMs[0]);
    activeCount += 1;
    return Promise.try(() => fn.apply(throttled, args)).finally(() => {
      activeCount -= 1;
      drain();
    });
  };
  const throttled: Callback = (...args) => {
    if (signal?.aborted === true) return unused(...args);
    if (hasImmediateCapacity()) return start(...args);
    if (overflow === 'drop' || queue.length >= maxPending) return drop();
    const held = holding(start, { signal });
    const result = held(...args);
    if (queue.push(held) === 1) drain();
    return result;
  };
  return withProperties(throttled, unused, {
    hasImmediateCapacity,
    cancel(reason: unknown) {
      endsMs = [];
      for (const held of queue.splice(0)) held.cancel(reason);
      timers.clearTimeout(timer);
      timer = undefined;
    },
    get pending() {
      return queue.at(-1)?.pending ?? null;
    },
    get pendingCount() {
      return signal?.aborted === true ? 0 : queue.length;
    },
    get activeCount() {
      return activeCount;
    },
  });
}
