/**
 * The clients in one process that wait for the same lock. One shared timer sends their heartbeats to the servers and
 * enforces their timeouts.
 */
import type { StrategyEnv } from '../../src/contract/index.js';
import type { Waiter } from './fair-waiter.js';

/** Interval between the heartbeats of waiting clients, as a fraction of the lock's TTL. Clamped to 10 to 500 ms. */
const renewalShare = 1 / 10;
const minIntervalMs = 10;
const maxIntervalMs = 500;
/** After this number of missed heartbeats, a process counts as crashed and loses its positions in the queue. */
const missedHeartbeats = 4;
const minSessionTimeoutMs = 100;
/**
 * Only the first 16 waiters are checked to find the next holder. Waiters are in order of arrival, so the next holder is
 * usually one of them.
 */
const maxSearched = 16;
/** Redis reports the remaining TTL in whole milliseconds, so a key can exist up to 1 ms longer than reported. */
const expiryDelayMs = 1;

export function renewalIntervalMs(ttlMs: number): number {
  return Math.min(maxIntervalMs, Math.max(minIntervalMs, Math.floor(ttlMs * renewalShare)));
}

export function sessionTimeoutMsFor(everyMs: number): number {
  return Math.max(minSessionTimeoutMs, missedHeartbeats * everyMs);
}

export interface LocalQueueEvents {
  look(line: LocalQueue, server: number): void;
  over(waiter: Waiter): void;
  offer(waiter: Waiter): void;
  empty(line: LocalQueue): void;
}

export class LocalQueue {
  readonly waiters = new Set<Waiter>();
  everyMs = Infinity;
  /** For each server: number of heartbeats that have no answer yet. */
  readonly pendingHeartbeats: number[];
  /** For each server: true if another heartbeat must be sent after the answer to the current one. */
  readonly needsHeartbeat: boolean[];
  readonly #freeAtMs: number[];
  #renewAtMs = Infinity;
  #heartbeatMs = -Infinity;
  #timerMs = Infinity;
  #stopTimer = (): void => {};

  constructor(
    readonly key: string,
    servers: number,
    private readonly env: StrategyEnv,
    private readonly work: LocalQueueEvents,
  ) {
    this.pendingHeartbeats = Array.from({ length: servers }, () => 0);
    this.needsHeartbeat = Array.from({ length: servers }, () => false);
    this.#freeAtMs = Array.from({ length: servers }, () => Infinity);
  }

  join(waiter: Waiter): void {
    this.waiters.add(waiter);
    if (waiter.spec.isHeartbeat) this.#heartbeatMs = Math.max(this.#heartbeatMs, waiter.startMs);
    this.everyMs = Math.min(this.everyMs, renewalIntervalMs(waiter.spec.ttlMs));
    this.#renewAtMs = Math.min(this.#renewAtMs, this.env.nowMs() + this.everyMs);
    this.#setTimer(Math.min(this.#renewAtMs, waiter.spec.deadlineMs));
  }

  /**
   * Returns the waiter that is directly behind the holder in the queue. Returns null if that waiter is in another
   * process or unknown.
   */
  behind(holder: Waiter): Waiter | null {
    let searched = 0;
    for (const waiter of this.waiters) {
      if (waiter.follows(holder)) return waiter;
      if ((searched += 1) === maxSearched) break;
    }
    return null;
  }

  isHeartbeatDue(): boolean {
    return this.env.nowMs() - this.#heartbeatMs > this.everyMs;
  }

  /**
   * Schedules a check for the moment at which the lock expires on one server.
   * @param leftMs The lock's remaining TTL, or -1 if it never expires.
   */
  heldFor(server: number, leftMs: number): void {
    if (this.waiters.size === 0) return;
    const atMs = leftMs === -1 ? Infinity : this.env.nowMs() + Math.max(0, leftMs + expiryDelayMs);
    this.#freeAtMs[server] = atMs;
    this.#setTimer(atMs);
  }

  partly(waiter: Waiter): void {
    this.#setTimer(dueMs(waiter));
  }

  stop(): void {
    this.#stopTimer();
    this.#timerMs = -Infinity;
  }

  #offer(waiter: Waiter, nowMs: number): void {
    waiter.eventTimeoutMs = Math.max(waiter.handOverMs, Math.min(2 * waiter.eventTimeoutMs, this.everyMs));
    waiter.minoritySinceMs = nowMs;
    this.work.offer(waiter);
  }

  /** Makes sure that the timer fires at the given time or earlier. */
  #setTimer(atMs: number): void {
    if (atMs >= this.#timerMs) return;
    this.#stopTimer();
    this.#timerMs = atMs;
    this.#stopTimer = this.env.after(Math.max(0, atMs - this.env.nowMs()), () => this.#fire());
  }

  #fire(): void {
    this.#timerMs = Infinity;
    const nowMs = this.env.nowMs();
    for (const waiter of this.waiters) {
      if (waiter.spec.deadlineMs <= nowMs) this.work.over(waiter);
      else if (dueMs(waiter) <= nowMs) this.#offer(waiter, nowMs);
    }
    if (this.waiters.size === 0) {
      this.work.empty(this);
      return;
    }
    const isRenewalDue = this.#renewAtMs <= nowMs;
    if (isRenewalDue) this.#renewAtMs = nowMs + this.everyMs;
    if (isRenewalDue) this.#heartbeatMs = nowMs;
    let nextMs = this.#renewAtMs;
    this.#freeAtMs.forEach((atMs, server) => {
      if (!isRenewalDue && atMs > nowMs) {
        nextMs = Math.min(nextMs, atMs);
        return;
      }
      this.#freeAtMs[server] = Infinity;
      this.work.look(this, server);
    });
    for (const waiter of this.waiters) nextMs = Math.min(nextMs, waiter.spec.deadlineMs, dueMs(waiter));
    this.#setTimer(nextMs);
  }
}

/** Returns the deadline for reaching a quorum after a split vote. Infinity if there is no split vote. */
function dueMs({ minoritySinceMs, eventTimeoutMs }: Waiter): number {
  return minoritySinceMs === null ? Infinity : minoritySinceMs + eventTimeoutMs;
}
