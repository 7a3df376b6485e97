/** Handles the timeouts of many requests with only one timer. This is faster than one timer for each request. */
import { after, nowMs } from './clock.js';
import { Fifo } from './fifo.js';
import { atTurnEnd } from './event-loop-turn.js';

export interface Expiring {
  /** Time at which the request expires, in ms on the monotonic clock. Set by `Deadlines.add`. */
  dueMs: number;
  readonly answered: boolean;
  expire(): void;
}

/** The longest delay that setTimeout supports. With a longer delay, the timer would fire immediately. */
const maxTimerMs = 2 ** 31 - 1;

/**
 * Calls `check` at `dueMs`, but only after Node.js has read the sockets. Otherwise, after a stall of this process, a
 * request could time out although its reply has arrived. Returns a function that stops the timer.
 */
export function atDeadline(dueMs: number, check: (firedMs: number) => void): () => void {
  const waitMs = Math.min(maxTimerMs, Math.max(1, Math.ceil(dueMs - nowMs())));
  return after(waitMs, () => {
    const firedMs = nowMs();
    atTurnEnd(() => check(firedMs));
  });
}

export class Deadlines {
  readonly #queues = new Map<number, Fifo<Expiring>>();
  /** Caches the queue for the most recent timeout value, because most requests have the same timeout. */
  #lastTimeoutMs = NaN;
  #lastQueue = new Fifo<Expiring>();
  #stopTimer: (() => void) | null = null;
  #timerDueMs = Infinity;
  #closed = false;

  /**
   * Calls `entry.expire()` when `timeoutMs` have passed since `sinceMs`. Does nothing if `entry.answered` is true by
   * then.
   */
  add(entry: Expiring, timeoutMs: number, sinceMs: number): void {
    entry.dueMs = sinceMs + timeoutMs;
    if (this.#closed || timeoutMs === Infinity) return;
    const queue = this.#queue(Math.ceil(timeoutMs));
    for (let head = queue.peek(); head?.answered === true; head = queue.peek()) queue.shift();
    queue.push(entry);
    if (entry.dueMs < this.#timerDueMs) this.#arm(entry.dueMs);
  }

  close(): void {
    this.#closed = true;
    this.#stopTimer?.();
    this.#queues.clear();
  }

  #queue(timeoutMs: number): Fifo<Expiring> {
    if (timeoutMs === this.#lastTimeoutMs) return this.#lastQueue;
    const queue = this.#queues.getOrInsertComputed(timeoutMs, () => new Fifo());
    this.#lastTimeoutMs = timeoutMs;
    this.#lastQueue = queue;
    return queue;
  }

  #arm(dueMs: number): void {
    this.#stopTimer?.();
    this.#timerDueMs = dueMs;
    this.#stopTimer = atDeadline(dueMs, (firedMs) => this.#expire(firedMs));
  }

  #expire(firedMs: number): void {
    if (this.#closed) return;
    this.#timerDueMs = Infinity;
    let nextMs = Infinity;
    for (const [timeoutMs, queue] of this.#queues) {
      let head = queue.peek();
      while (head !== undefined && (head.answered || head.dueMs <= firedMs)) {
        queue.shift();
        if (!head.answered) head.expire();
        head = queue.peek();
      }
      if (head !== undefined) nextMs = Math.min(nextMs, head.dueMs);
      else this.#deleteQueue(timeoutMs);
    }
    if (nextMs < this.#timerDueMs) this.#arm(nextMs);
  }

  /**
   * Deletes an empty queue. There is a queue for each timeout value, so empty queues would otherwise use more and more
   * memory.
   */
  #deleteQueue(timeoutMs: number): void {
    this.#queues.delete(timeoutMs);
    if (timeoutMs === this.#lastTimeoutMs) this.#lastTimeoutMs = NaN;
  }
}
