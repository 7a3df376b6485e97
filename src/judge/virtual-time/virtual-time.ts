import { AsyncLocalStorage } from 'node:async_hooks';
import { noteProgress } from '../../base/user-code/endless-loops.js';

/**
 * Events in virtual time. Each event belongs to a process of the simulation. While a process is paused, its events wait,
 * and the events of a dead process never happen.
 */

export class SimProcess {
  #pausedUntilMs = 0;
  isDead = false;
  /** How much the clock of this process is ahead of the true time, in ms. */
  clockAheadMs = 0;
  /** The random numbers of this process. Default: those of the world */
  random: { readonly usual: () => number; readonly tokens: () => number } | null = null;

  constructor(readonly number: number) {}

  get pausedUntilMs(): number {
    return this.#pausedUntilMs;
  }

  /** Lets the process stand still. A pause that begins earlier never becomes shorter. */
  pauseUntil(ms: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, ms);
  }
}

export interface TimedEvent {
  atMs: number;
  /** When the event would have happened if its process had not been paused. */
  readonly dueMs: number;
  /** Events at the same time happen in this order. */
  readonly order: number;
  readonly owner: SimProcess | null;
  readonly run: () => void;
  isCancelled: boolean;
}

/** A timer of the simulated code. */
export interface WatchedTimer {
  readonly delayMs: number;
  /** Called each time that the timer runs its callback. */
  onEnd: (() => void) | null;
  /** Returns the time in ms for which the timer stays. Infinity for an interval that is still running. */
  lastsMs(): number;
}

export class VirtualTime {
  nowMs = 0;
  /** The process whose code has run last. */
  latest: SimProcess | null = null;
  /** Number of events that have happened. */
  steps = 0;
  /** Receives the callback of each `setImmediate`, and returns the function that runs in its place. Default: none */
  wrapImmediate: ((run: () => void) => () => void) | null = null;
  /** Receives each new timer. Default: none */
  onTimer: ((timer: WatchedTimer) => void) | null = null;
  /** Knows the process of a callback also if something real, such as an import, happened in between. */
  readonly #context = new AsyncLocalStorage<SimProcess | null>();
  #order = 0;
  /** A binary heap, whose first event is the next one. */
  #events: TimedEvent[] = [];

  get isIdle(): boolean {
    return this.#next() === undefined;
  }

  /** The process whose code is running. Null for the server and the network. */
  get current(): SimProcess | null {
    return this.#context.getStore() ?? null;
  }

  /** Runs code that belongs to a process. */
  runIn<T>(process: SimProcess | null, run: () => T): T {
    this.latest = process ?? this.latest;
    return this.#context.run(process, run);
  }

  /**
   * Returns a function like `find`. In the callback of a `setImmediate`, it falls back on what `find` returned at the call of
   * `setImmediate`. This finds the line behind a command of node-redis, which sends its commands from such a callback.
   */
  throughImmediates<T>(find: () => T | null): () => T | null {
    let starter: T | null = null;
    const found = (): T | null => find() ?? starter;
    this.wrapImmediate = (run) => {
      const own = found();
      return () => {
        starter = own;
        run();
        starter = null;
      };
    };
    return found;
  }

  reset(): void {
    this.nowMs = 0;
    this.latest = null;
    this.steps = 0;
    this.wrapImmediate = this.onTimer = null;
    this.#order = 0;
    this.#events = [];
  }

  schedule(delayMs: number, owner: SimProcess | null, run: () => void): TimedEvent {
    return this.scheduleAt(this.nowMs + delayMs, owner, run);
  }

  /** Lets the code of the current process wait. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.schedule(ms, this.current, resolve));
  }

  /** Events with the same time keep their order. With `schedule`, rounding could change it. */
  scheduleAt(atMs: number, owner: SimProcess | null, run: () => void): TimedEvent {
    const order = (this.#order += 1);
    const dueMs = Math.max(this.nowMs, atMs);
    const event = { atMs: dueMs, dueMs, order, owner, run, isCancelled: false };
    this.#push(event);
    return event;
  }

  hasEventsOf(process: SimProcess): boolean {
    return this.#events.some(({ owner, isCancelled }) => owner === process && !isCancelled);
  }

  /** Lets the next event of a process happen at once, if it would happen within `ms`. */
  hurry(process: SimProcess, ms: number): void {
    const own = this.#events.filter(
      ({ owner, isCancelled, atMs }) => owner === process && !isCancelled && atMs < this.nowMs + ms,
    );
    const [next] = own.toSorted((a, b) => (isBefore(a, b) ? -1 : 1));
    if (next === undefined) return;
    next.isCancelled = true;
    this.schedule(0, process, next.run);
  }

  /** True if an event happens before any more time passes. */
  get isAnyDue(): boolean {
    return (this.#next()?.atMs ?? Infinity) <= this.nowMs;
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const event = this.#next();
    if (event === undefined) return false;
    this.#pop();
    this.nowMs = event.atMs;
    this.steps += 1;
    noteProgress();
    this.runIn(event.owner, event.run);
    return true;
  }

  /** Returns the event that happens next. Removes cancelled events before it, and delays those of paused processes. */
  #next(): TimedEvent | undefined {
    for (;;) {
      const event = this.#events[0];
      if (event === undefined) return undefined;
      const isDropped = event.isCancelled || event.owner?.isDead === true;
      const pausedUntilMs = event.owner?.pausedUntilMs ?? 0;
      if (!isDropped && pausedUntilMs <= event.atMs) return event;
      this.#pop();
      event.atMs = pausedUntilMs;
      if (!isDropped) this.#push(event);
    }
  }

  #push(event: TimedEvent): void {
    const heap = this.#events;
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): TimedEvent | undefined {
    const heap = this.#events;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

/** Events that waited for a paused process keep their order, so that answers arrive in the order in which they were sent. */
function isBefore(one: TimedEvent, other: TimedEvent): boolean {
  return (one.atMs - other.atMs || one.dueMs - other.dueMs || one.order - other.order) < 0;
}
