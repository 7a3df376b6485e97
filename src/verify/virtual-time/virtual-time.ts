import { AsyncLocalStorage } from 'node:async_hooks';
import { noteProgress } from '../../user-code/endless-loops.js';

/**
 * The event queue and the clock of the simulation. An event can belong to a simulated process. The events of a paused
 * process are postponed, and those of a killed process are dropped.
 */

export class SimProcess {
  #pausedUntilMs = 0;
  isDead = false;
  /** How much the clock of this process is ahead of the true time, in ms. */
  clockAheadMs = 0;
  /** The random generators of this simulated process. Null if it uses the simulation's shared generators. */
  random: { readonly usual: () => number; readonly tokens: () => number } | null = null;

  constructor(readonly number: number) {}

  get pausedUntilMs(): number {
    return this.#pausedUntilMs;
  }

  /** Pauses the simulated process until the virtual time `ms`. Never shortens a pause that is already in effect. */
  pauseUntil(ms: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, ms);
  }
}

export interface TimedEvent {
  atMs: number;
  /** When the event would have happened if its process had not been paused. */
  readonly dueMs: number;
  /** Sequence number that breaks ties between events with the same time. */
  readonly order: number;
  readonly owner: SimProcess | null;
  readonly run: () => void;
  isCancelled: boolean;
}

/** A `setTimeout`, `setInterval` or `setImmediate` timer that simulated code has started. */
export interface WatchedTimer {
  readonly delayMs: number;
  /** Called each time that the timer runs its callback. */
  onEnd: (() => void) | null;
  /** Returns the timer's remaining lifetime in ms. Returns Infinity for an active interval. */
  lastsMs(): number;
}

export class VirtualTime {
  nowMs = 0;
  /** The simulated process whose code ran most recently. */
  latest: SimProcess | null = null;
  /** Number of simulated events that have run so far. */
  steps = 0;
  /** Hook that wraps every `setImmediate` callback. Default: none */
  wrapImmediate: ((run: () => void) => () => void) | null = null;
  /** Hook that is called for each timer that simulated code creates. Default: none */
  onTimer: ((timer: WatchedTimer) => void) | null = null;
  /** Tracks which simulated process owns the running code, even across real asynchronous work such as an import. */
  readonly #context = new AsyncLocalStorage<SimProcess | null>();
  #order = 0;
  /** The pending events, as a binary min-heap ordered by time. */
  #events: TimedEvent[] = [];

  get isIdle(): boolean {
    return this.#next() === undefined;
  }

  /** The simulated process whose code is running. Null while server or network code runs. */
  get current(): SimProcess | null {
    return this.#context.getStore() ?? null;
  }

  /** Calls `run` as part of the given simulated process. Timers and sockets that it creates belong to that process. */
  runIn<T>(process: SimProcess | null, run: () => T): T {
    this.latest = process ?? this.latest;
    return this.#context.run(process, run);
  }

  /**
   * Wraps `find` so that it also works inside `setImmediate` callbacks. If `find` returns null there, the wrapper falls
   * back to the value that `find` returned when `setImmediate` was called.
   *
   * This lets lockbench find the caller of a node-redis command. node-redis sends its commands from `setImmediate`.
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

  /** Resolves after `ms` of virtual time. The wait is longer if the calling simulated process is paused. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.schedule(ms, this.current, resolve));
  }

  /**
   * Schedules an event at an absolute virtual time. Use this for events that must keep their order, because the
   * relative delays of `schedule` can introduce rounding errors.
   */
  scheduleAt(atMs: number, owner: SimProcess | null, run: () => void): TimedEvent {
    const event = this.eventAt(atMs, owner, run);
    this.#push(event);
    return event;
  }

  protected eventAt(atMs: number, owner: SimProcess | null, run: () => void): TimedEvent {
    const dueMs = Math.max(this.nowMs, atMs);
    return { atMs: dueMs, dueMs, order: (this.#order += 1), owner, run, isCancelled: false };
  }

  /** Returns the events that have not run yet, the next one first. */
  pending(): readonly TimedEvent[] {
    // A sorted array is a valid heap.
    this.#events = this.#events.filter(({ isCancelled }) => !isCancelled).sort((a, b) => (isBefore(a, b) ? -1 : 1));
    return this.#events;
  }

  hasEventsOf(process: SimProcess): boolean {
    return this.#events.some(({ owner, isCancelled }) => owner === process && !isCancelled);
  }

  /** Moves the next event of a simulated process to the current time, if that event is due within `ms`. */
  hurry(process: SimProcess, ms: number): void {
    const own = this.#events.filter(
      ({ owner, isCancelled, atMs }) => owner === process && !isCancelled && atMs < this.nowMs + ms,
    );
    const [next] = own.toSorted((a, b) => (isBefore(a, b) ? -1 : 1));
    if (next === undefined) return;
    next.isCancelled = true;
    this.schedule(0, process, next.run);
  }

  /** True if an event is due at the current virtual time. */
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

  /** Returns the next event to run. Drops cancelled events, and postpones the events of paused processes. */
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

/**
 * Orders events by time. Ties are broken by the originally scheduled time, so that a pause does not reorder replies.
 */
function isBefore(one: TimedEvent, other: TimedEvent): boolean {
  return (one.atMs - other.atMs || one.dueMs - other.dueMs || one.order - other.order) < 0;
}
