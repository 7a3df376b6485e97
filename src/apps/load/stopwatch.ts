/** Splits the time of one call into parts. Each moment counts once, for the first part that applies. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { nowMs } from '../../base/clock.js';

export const part = { lockWait: 0, poolWait: 1, holding: 2, database: 3, rest: 4 } as const;
export type Part = (typeof part)[keyof typeof part];

/** A lock that a call has. */
export interface Held {
  readonly pattern: string;
  readonly sinceMs: number;
  /** The lock ends with this transaction, counted from 1 for the outermost one. Null if the call must release it. */
  readonly transaction: number | null;
  ttlMs: number | null;
  leaseEndMs: number;
  /** True if a command was sent that can have released the lock, such as an unknown script. */
  mayBeReleased: boolean;
}

export class Stopwatch {
  readonly startMs = nowMs();
  partsMs = [0, 0, 0, 0, 0];
  /** The locks of the call, by their keys. */
  readonly held = new Map<string, Held>();
  /** The keys that the call has asked for without success so far, with the time of the last attempt. */
  readonly wanted = new Map<string, number>();
  /** The time of each savepoint in a transaction, by its name. Null until there is one. */
  savepoints: Map<string, number> | null = null;
  /** True if the call has asked for a lock. */
  hasAsked = false;
  /** The time at which the call has ended. Null while it runs. */
  endMs: number | null = null;
  /** Number of open transactions. A call has several if it uses several connections. */
  transactions = 0;
  readonly #depths = [0, 0, 0, 0, 1];
  #lastMs = this.startMs;
  /** A copy of `partsMs` from the last failed attempt. If the call tries again, all time since then counts as `lockWait`. */
  #atFailure: number[] | null = null;

  /** @param isMeasured False for a call that has begun in the warm-up. */
  constructor(
    readonly name: string,
    readonly isMeasured: boolean,
  ) {}

  /** Counts the time since the last event. Returns the current time. */
  tick(): number {
    const now = nowMs();
    this.partsMs[this.#depths.findIndex((depth) => depth > 0)]! += now - this.#lastMs;
    return (this.#lastMs = now);
  }

  enter(which: Part): number {
    const now = this.tick();
    this.#depths[which]! += 1;
    return now;
  }

  leave(which: Part): number {
    const now = this.tick();
    this.#depths[which]! -= 1;
    return now;
  }

  noteFailure(): void {
    this.#atFailure = [...this.partsMs];
  }

  noteRetry(): void {
    const before = this.#atFailure;
    if (before === null) return;
    before[part.lockWait]! += this.partsMs.reduce((sum, ms, at) => sum + ms - before[at]!, 0);
    [this.partsMs, this.#atFailure] = [before, null];
  }
}

/** The stopwatch of the call whose code is running. */
export const currentCall = new AsyncLocalStorage<Stopwatch>();
