/** Replaces the timers of Node.js by timers in virtual time. */
import { AsyncResource } from 'node:async_hooks';
import { asTimer } from '../../user-code/guard/actor.js';
import { builtin, type Functions, type Replacements } from './replacements.js';
import { debounce, throttle } from './virtual-rate-limits.js';
import type { SimProcess, TimedEvent, VirtualTime, WatchedTimer } from './virtual-time.js';

type Callback = (...args: unknown[]) => void;

interface WaitOptions {
  readonly signal?: AbortSignal;
}

/** Timers by numeric ID. `clearTimeout` accepts such an ID instead of the timer object. */
const numberedTimers = new Map<number, VirtualTimer>();
/** The maximum timer delay. Node.js replaces larger delays with 1 ms. */
const longestDelayMs = 2 ** 31 - 1;

/** The guards recognise a timer of Node.js by the first of these fields, and an interval by the second. */
class TimeoutScope extends AsyncResource {
  get _onTimeout(): boolean {
    return true;
  }
}

class IntervalScope extends TimeoutScope {
  get _repeat(): boolean {
    return true;
  }
}

class VirtualTimer implements WatchedTimer {
  onEnd: (() => void) | null = null;
  readonly #id: number;
  /** Preserves the `AsyncLocalStorage` context for the timer's callback. */
  readonly #scope: AsyncResource;
  #event: TimedEvent;
  #hasRef = true;
  #isCleared = false;
  #isOver = false;

  constructor(
    private readonly time: VirtualTime,
    private readonly owner: SimProcess | null,
    readonly delayMs: number,
    private readonly run: () => void,
    private readonly isRepeated: boolean,
  ) {
    this.#scope =
      delayMs === 0
        ? new AsyncResource('Immediate')
        : asTimer(isRepeated, () => new (isRepeated ? IntervalScope : TimeoutScope)('Timeout'));
    this.#event = this.#start();
    this.#id = this.#event.order;
    time.onTimer?.(this);
  }

  #start(): TimedEvent {
    return this.time.schedule(this.delayMs, this.owner, () => {
      if (this.isRepeated) this.#event = this.#start();
      else this.#isOver = true;
      this.onEnd?.();
      this.#scope.runInAsyncScope(this.run);
    });
  }

  lastsMs(): number {
    return this.#event.isCancelled ? 0 : this.isRepeated ? Infinity : this.#event.atMs - this.time.nowMs;
  }

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  /**
   * Mimics an internal field of Node.js timers. Some packages read it to check whether a timer has fired or was
   * cleared.
   */
  get _destroyed(): boolean {
    return this.#isCleared || this.#isOver;
  }

  refresh(): this {
    if (this.#isCleared) return this;
    this.#isOver = false;
    this.#event.isCancelled = true;
    this.#event = this.#start();
    return this;
  }

  close(): this {
    this.#isCleared = true;
    this.#event.isCancelled = true;
    return this;
  }

  [Symbol.toPrimitive](): number {
    numberedTimers.set(this.#id, this);
    return this.#id;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** Mimics the error that Node.js throws when a timer is aborted. The signal's reason becomes the error's `cause`. */
class AbortError extends Error {
  override readonly name = 'AbortError';
  readonly code = 'ABORT_ERR';

  constructor({ reason }: AbortSignal) {
    super('The operation was aborted', { cause: reason });
  }
}

function checkCallback(callback: unknown): void {
  if (typeof callback === 'function') return;
  const error = new TypeError('The "callback" argument must be of type function');
  throw Object.assign(error, { code: 'ERR_INVALID_ARG_TYPE' });
}

export function installTimers(globals: Replacements, time: VirtualTime): void {
  const start =
    (isRepeated: boolean) =>
    (fn: Callback, ms: unknown = 1, ...args: unknown[]): VirtualTimer => {
      checkCallback(fn);
      const delayMs = Math.trunc(Number(ms));
      const timer: VirtualTimer = new VirtualTimer(
        time,
        time.current,
        delayMs >= 1 && delayMs <= longestDelayMs ? delayMs : 1,
        () => fn.apply(timer, args),
        isRepeated,
      );
      return timer;
    };
  // Run `setImmediate` callbacks even for paused or killed processes. Packages such as bluebird share one
  // `setImmediate` between all simulated processes, so skipping it would block them all.
  const immediate = (fn: Callback, ...args: unknown[]): VirtualTimer => {
    checkCallback(fn);
    const { current } = time;
    const call = (): void => time.runIn(current, () => fn(...args));
    return new VirtualTimer(time, null, 0, time.wrapImmediate?.(call) ?? call, false);
  };
  const clear = (timer: unknown): void => {
    (timer instanceof VirtualTimer ? timer : numberedTimers.get(Number(timer)))?.close();
  };
  const wait = (ms: number, value?: unknown, { signal }: WaitOptions = {}): Promise<unknown> =>
    new Promise((resolve, reject) => {
      if (signal?.aborted === true) return reject(new AbortError(signal));
      const abort = (): void => {
        timer.close();
        reject(new AbortError(signal!));
      };
      const timer = start(false)(() => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      }, ms);
      signal?.addEventListener('abort', abort, { once: true });
    });
  /** Implements `setInterval` of `node:timers/promises`. As in Node.js, ticks are queued while the consumer is busy. */
  async function* ticks(ms: number, value?: unknown, { signal }: WaitOptions = {}): AsyncGenerator {
    let missed = 0;
    let wake = (): void => {};
    const onAbort = (): void => {
      timer.close();
      wake();
    };
    const timer = start(true)(() => {
      missed += 1;
      wake();
    }, ms);
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      while (signal?.aborted !== true) {
        if (missed === 0) await new Promise<void>((resolve) => (wake = resolve));
        for (; missed > 0; missed -= 1) yield value;
      }
      throw new AbortError(signal);
    } finally {
      timer.close();
      signal?.removeEventListener('abort', onAbort);
    }
  }
  const custom = Symbol.for('nodejs.util.promisify.custom');
  const all: Functions = {
    setTimeout: Object.assign(start(false), { [custom]: wait }),
    setInterval: start(true),
    setImmediate: Object.assign(immediate, { [custom]: (value: unknown) => wait(0, value) }),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  globals.replace(builtin('node:timers'), all);
  globals.replace(globalThis, all);
  globals.replace(builtin('node:timers/promises'), {
    setTimeout: wait,
    setImmediate: (value: unknown, options?: WaitOptions) => wait(0, value, options),
    setInterval: ticks,
    scheduler: { wait: (ms: number, options?: WaitOptions) => wait(ms, undefined, options), yield: () => wait(0) },
  });
  const timeout = (ms: number): AbortSignal => {
    const controller = new AbortController();
    start(false)(
      () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
      ms,
    );
    return controller.signal;
  };
  globals.replace(AbortSignal, { timeout });
  globals.replace(builtin('node:util'), { debounce, throttle: throttle.bind(null, () => Math.floor(time.nowMs)) });
}
