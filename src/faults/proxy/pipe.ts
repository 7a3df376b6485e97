/**
 * Buffers one direction of a proxied TCP connection. Close events are buffered like data, because they must not pass
 * through a simulated network partition either.
 */
import { nowMs } from '../../base/clock.js';
import { Fifo } from '../../base/fifo.js';
import type { ProxyDirection } from './state.js';

/** Maximum number of buffered bytes in one direction of a connection. Above this limit, the connection is reset. */
export const maxHeldBytes = 16 * 2 ** 20;

/**
 * Data, or the end of a connection. `end`: the sender closed the connection normally (TCP FIN). `reset`: the connection
 * failed (TCP RST).
 */
export type StreamItem = Buffer | 'end' | 'reset';

interface QueuedItem {
  item: StreamItem;
  readonly dueMs: number;
  counted: boolean;
}

export interface PipeOutput {
  deliver(item: StreamItem): void;
  /** Called when the connection cannot continue, because data was lost or too much data is waiting. */
  broken(): void;
}

export class Pipe {
  #queue = new Fifo<QueuedItem>();
  #heldBytes = 0;
  #lastDueMs = 0;
  #stopTimer: (() => void) | null = null;
  #hasGap = false;
  #isOver = false;

  constructor(
    private readonly direction: ProxyDirection,
    private readonly end: PipeOutput,
  ) {}

  /** Forwards the data, or queues it if it must wait. Ignores data after the end of the connection. */
  push(item: StreamItem): void {
    if (this.#isOver) return;
    if (typeof item === 'string') this.#isOver = true;
    const { passage } = this.direction.state;
    if (this.#hasGap || passage === 'drop') {
      this.#drop({ item, dueMs: 0, counted: false });
      return;
    }
    const delayMs = this.direction.drawDelayMs();
    if (delayMs === 0 && passage === 'pass' && this.#queue.length === 0) {
      this.end.deliver(item);
      return;
    }
    this.#lastDueMs = Math.max(nowMs() + delayMs, this.#lastDueMs);
    const queued = { item, dueMs: this.#lastDueMs, counted: false };
    if (this.direction.isTouching) this.#count(queued);
    this.#queue.push(queued);
    if (typeof item !== 'string') this.#heldBytes += item.length;
    if (this.#heldBytes > maxHeldBytes) {
      this.#count(queued);
      this.end.broken();
    } else if (this.#queue.length === 1) this.#deliverDue();
  }

  changed(): void {
    const { passage } = this.direction.state;
    if (passage === 'drop') {
      for (let queued = this.#queue.shift(); queued !== undefined; queued = this.#queue.shift()) this.#drop(queued);
      this.#clear();
    } else if (passage === 'hold') {
      for (let i = this.#queue.length; i > 0; i -= 1) {
        const queued = this.#queue.shift()!;
        this.#count(queued);
        this.#queue.push(queued);
      }
    } else if (this.#hasGap) this.end.broken();
    else this.#deliverDue();
  }

  /** Forwards the oldest held data, up to the start of the next Redis command. Returns false if none is held. */
  passOne(): boolean {
    const head = this.#queue.peek();
    if (head === undefined || typeof head.item === 'string') return false;
    const next = head.item.indexOf('\r\n*');
    const piece = next < 0 ? head.item : head.item.subarray(0, next + 2);
    if (next < 0) this.#queue.shift();
    else head.item = head.item.subarray(piece.length);
    this.#heldBytes -= piece.length;
    this.end.deliver(piece);
    return true;
  }

  stop(): void {
    this.#isOver = true;
    this.#hasGap = false;
    this.#clear();
  }

  #deliverDue(): void {
    this.#stopTimer?.();
    this.#stopTimer = null;
    if (this.direction.state.passage !== 'pass') return;
    for (let head = this.#queue.peek(); head !== undefined; head = this.#queue.peek()) {
      const earlyMs = head.dueMs - nowMs();
      if (earlyMs > 0) {
        this.#stopTimer = this.direction.timer(earlyMs, () => this.#deliverDue());
        return;
      }
      this.#queue.shift();
      if (typeof head.item !== 'string') this.#heldBytes -= head.item.length;
      this.end.deliver(head.item);
    }
  }

  #drop(queued: QueuedItem): void {
    this.#hasGap = true;
    this.#count(queued);
  }

  #clear(): void {
    this.#stopTimer?.();
    this.#stopTimer = null;
    this.#queue = new Fifo();
    this.#heldBytes = 0;
  }

  /**
   * Counts a chunk of data as affected by a fault. A chunk counts once, even if it is first delayed and then dropped.
   */
  #count(queued: QueuedItem): void {
    if (!queued.counted && typeof queued.item !== 'string') this.direction.touched += 1;
    queued.counted = true;
  }
}
