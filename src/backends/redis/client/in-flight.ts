/**
 * The queue of unanswered commands on one connection. It uses parallel arrays instead of one object per command, to
 * reduce garbage collection. A single timer handles all timeouts.
 */
import { nowMs } from '../../../base/clock.js';
import type { OnReply } from '../../../contract/index.js';
import { atDeadline } from '../../../base/deadlines.js';

/** Initial length of the arrays. Must be a power of two, because the indexes are calculated with a bit mask. */
const initialCapacity = 16;

interface Columns {
  /** The callback of each command. Null if the callback was already called. */
  readonly done: (OnReply | null)[];
  readonly tag: Float64Array;
  readonly isScript: Uint8Array;
  readonly timeoutMs: Float64Array;
  readonly dueMs: Float64Array;
}

function columns(size: number): Columns {
  return {
    done: Array.from({ length: size }, () => null),
    tag: new Float64Array(size),
    isScript: new Uint8Array(size),
    timeoutMs: new Float64Array(size),
    dueMs: new Float64Array(size),
  };
}

export class UnansweredCommands {
  #ring = columns(initialCapacity);
  #first = 0;
  #unwritten = 0;
  #next = 0;
  #timerDueMs = Infinity;
  #stopTimer = (): void => {};

  /**
   * @param expired Called for each command that times out. The command stays in the queue, because its reply may still
   *   arrive.
   */
  constructor(private readonly expired: (tag: number, timeoutMs: number, done: OnReply) => void) {}

  get length(): number {
    return this.#next - this.#first;
  }

  get hasUnwritten(): boolean {
    return this.#unwritten < this.#next;
  }

  push(isScript: boolean, timeoutMs: number, tag: number, done: OnReply): void {
    if (this.length === this.#ring.done.length) this.#grow();
    const ring = this.#ring;
    const at = this.#indexOf(this.#next);
    ring.done[at] = done;
    ring.tag[at] = tag;
    ring.isScript[at] = isScript ? 1 : 0;
    ring.timeoutMs[at] = timeoutMs;
    this.#next += 1;
  }

  /** Starts the timeouts of the commands that were just written. Call this after each write to the socket. */
  wrote(): void {
    const { timeoutMs, dueMs } = this.#ring;
    const writtenMs = nowMs();
    let earliestMs = Infinity;
    for (; this.#unwritten < this.#next; this.#unwritten += 1) {
      const at = this.#indexOf(this.#unwritten);
      dueMs[at] = writtenMs + timeoutMs[at];
      if (dueMs[at] < earliestMs) earliestMs = dueMs[at];
    }
    if (earliestMs < this.#timerDueMs) this.#setTimer(earliestMs);
  }

  get isScript(): boolean {
    return this.#ring.isScript[this.#indexOf(this.#first)] === 1;
  }

  get tag(): number {
    return this.#ring.tag[this.#indexOf(this.#first)];
  }

  /** The callback of the oldest command. Null if this command has timed out. */
  get done(): OnReply | null {
    return this.#ring.done[this.#indexOf(this.#first)];
  }

  shift(): void {
    this.#ring.done[this.#indexOf(this.#first)] = null;
    this.#first += 1;
    // When the queue is empty, its counters start at 0 again, so that they never grow too large.
    if (this.#first === this.#next) this.#first = this.#unwritten = this.#next = 0;
  }

  abandon(fail: (tag: number, written: boolean, done: OnReply) => void): void {
    const [first, unwritten, next] = [this.#first, this.#unwritten, this.#next];
    const ring = this.#ring;
    this.#ring = columns(initialCapacity);
    this.#first = this.#unwritten = this.#next = 0;
    for (let at = first; at < next; at += 1) {
      const place = at & (ring.done.length - 1);
      const done = ring.done[place];
      if (done !== null) fail(ring.tag[place], at < unwritten, done);
    }
  }

  close(): void {
    this.#stopTimer();
    this.#timerDueMs = -Infinity;
  }

  #indexOf(count: number): number {
    return count & (this.#ring.done.length - 1);
  }

  #grow(): void {
    const from = this.#ring;
    const size = from.done.length;
    const into = columns(size * 2);
    for (let count = this.#first; count < this.#next; count += 1) {
      const [a, b] = [count & (size - 1), count & (size * 2 - 1)];
      into.done[b] = from.done[a];
      into.tag[b] = from.tag[a];
      into.isScript[b] = from.isScript[a];
      into.timeoutMs[b] = from.timeoutMs[a];
      into.dueMs[b] = from.dueMs[a];
    }
    this.#ring = into;
  }

  #setTimer(dueMs: number): void {
    this.#stopTimer();
    this.#timerDueMs = dueMs;
    this.#stopTimer = atDeadline(dueMs, (firedMs) => this.#checkDeadlines(firedMs));
  }

  #checkDeadlines(firedMs: number): void {
    if (this.#timerDueMs === -Infinity) return;
    this.#timerDueMs = Infinity;
    let earliestMs = Infinity;
    // Reads `this.#ring` again in each iteration, because a callback may replace the ring buffer with a larger one.
    for (let count = this.#first; count < this.#unwritten; count += 1) {
      const ring = this.#ring;
      const at = this.#indexOf(count);
      const done = ring.done[at];
      if (done === null) continue;
      if (ring.dueMs[at] > firedMs) earliestMs = Math.min(earliestMs, ring.dueMs[at]);
      else {
        ring.done[at] = null;
        this.expired(ring.tag[at], ring.timeoutMs[at], done);
      }
    }
    if (earliestMs < this.#timerDueMs) this.#setTimer(earliestMs);
  }
}
