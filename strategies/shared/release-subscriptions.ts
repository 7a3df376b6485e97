/**
 * Lets clients sleep until Redis publishes a message that a lock was released. A message wakes only one client in each
 * process, because only one client can get the lock. Redis publishes nothing when a lock expires, so one client also
 * wakes up when the TTL is over.
 */
import type { Cancel, RedisNode, StrategyEnv } from '../../src/contract/index.js';

/** Redis reports the remaining TTL in whole milliseconds, so a key can exist up to 1 ms longer than reported. */
const expiryDelayMs = 1;

interface SleepingWaiter {
  readonly delayMs: number;
  /**
   * Time at which the client tries again even if no message has arrived. Null until the client is first in the queue.
   */
  dueMs: number | null;
  wake(isWoken: boolean): void;
}

export interface ReleaseWaiter {
  /**
   * Call this before each attempt to get the lock. If the lock is released during the attempt, `wait` returns
   * immediately.
   */
  tries(): void;
  wait(delayMs: number, leftMs: number, cancel: Cancel): Promise<void>;
  leave(): void;
}

class KeySubscription {
  visits = 0;
  /**
   * Number of messages that arrived while no client was asleep. A client checks this number before it falls asleep, so
   * that it does not miss a release.
   */
  signals = 0;
  /** Time at which the lock expires. Null if unknown. */
  #freeAtMs: number | null = null;
  #isActive = false;
  #unsubscribe: (() => void) | null = null;
  #stopTimer = (): void => {};
  readonly #queue: SleepingWaiter[] = [];

  constructor(
    private readonly node: RedisNode,
    private readonly env: StrategyEnv,
    private readonly channel: string,
  ) {}

  heldFor(ms: number | null): void {
    this.#freeAtMs = ms === null ? null : this.env.nowMs() + ms + expiryDelayMs;
    this.#setTimer();
  }

  /**
   * Waits for a message that the lock was released. Returns true if the client should try again, and false after a
   * timeout or a cancellation.
   * @param again True if the client has waited before. It then goes to the front of the queue.
   */
  sleep(again: boolean, delayMs: number, leftMs: number, cancel: Cancel): Promise<boolean> {
    this.#unsubscribe ??= this.#subscribe();
    return new Promise((resolve) => {
      let stops: (() => void)[] = [];
      const wake = (isWoken: boolean): void => {
        for (const stop of stops) stop();
        stops = [];
        const index = this.#queue.indexOf(sleepingWaiter);
        if (index >= 0) this.#queue.splice(index, 1);
        this.#setTimer();
        resolve(isWoken);
      };
      const sleepingWaiter: SleepingWaiter = { delayMs, dueMs: null, wake };
      if (again) this.#queue.unshift(sleepingWaiter);
      else this.#queue.push(sleepingWaiter);
      this.#setTimer();
      stops.push(this.env.after(leftMs, () => wake(false)));
      stops.push(cancel.onCancel(() => wake(false)));
    });
  }

  signal(): void {
    if (this.#queue.length === 0) this.signals += 1;
    else this.#queue[0].wake(true);
  }

  close(): void {
    this.#stopTimer();
    this.#unsubscribe?.();
  }

  #subscribe(): () => void {
    const unsubscribe = this.node.subscribe(
      this.channel,
      () => this.signal(),
      (state) => {
        this.#isActive = state === 'live';
        this.#onConnectionChange();
      },
    );
    const stopWatching = this.node.onIncarnation(() => this.#onConnectionChange());
    return () => {
      unsubscribe();
      stopWatching();
    };
  }

  /** Wakes a client once both connections are back, because it may have missed a release. An earlier attempt would fail. */
  #onConnectionChange(): void {
    if (this.#isActive && this.node.shared.up) this.signal();
    else this.#setTimer();
  }

  /**
   * Sets the time at which the first client in the queue wakes up without a message. The other clients need no timer.
   */
  #setTimer(): void {
    this.#stopTimer();
    this.#stopTimer = () => {};
    const first = this.#queue[0];
    if (first === undefined) return;
    const nowMs = this.env.nowMs();
    first.dueMs ??= nowMs + first.delayMs;
    const leaseEndMs = this.#freeAtMs ?? Infinity;
    const atMs = this.#isActive && leaseEndMs < Infinity ? leaseEndMs : Math.min(leaseEndMs, first.dueMs);
    this.#stopTimer = this.env.after(Math.max(0, atMs - nowMs), () => {
      this.#freeAtMs = null;
      first.wake(true);
    });
  }
}

export class ReleaseSubscriptions {
  readonly #subscriptions = new Map<string, KeySubscription>();

  constructor(
    private readonly node: RedisNode,
    private readonly env: StrategyEnv,
    private readonly channelOf: (key: string) => string,
  ) {}

  /**
   * Tells the waiting clients when the lock expires. `ms` is the remaining TTL, or null if the lock does not expire.
   */
  heldFor(key: string, ms: number | null): void {
    this.#subscriptions.get(key)?.heldFor(ms);
  }

  visit(key: string): ReleaseWaiter {
    const subscription = this.#subscriptions.get(key) ?? new KeySubscription(this.node, this.env, this.channelOf(key));
    this.#subscriptions.set(key, subscription);
    subscription.visits += 1;
    let seenSignals = subscription.signals;
    let hasSlept = false;
    let isWoken = false;
    return {
      tries: () => {
        seenSignals = subscription.signals;
        isWoken = false;
      },
      wait: async (delayMs, leftMs, cancel) => {
        if (subscription.signals !== seenSignals) return;
        isWoken = await subscription.sleep(hasSlept, delayMs, leftMs, cancel);
        hasSlept = true;
      },
      leave: () => {
        subscription.visits -= 1;
        if (subscription.visits > 0) {
          // If this client was woken but does not try again, wakes the next client instead.
          if (isWoken) subscription.signal();
          return;
        }
        subscription.close();
        this.#subscriptions.delete(key);
      },
    };
  }

  close(): void {
    for (const subscription of this.#subscriptions.values()) subscription.close();
    this.#subscriptions.clear();
  }
}
