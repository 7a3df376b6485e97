import type { Cancel, Grant, Guard } from '../../contract/index.js';
import { after, nowMs } from '../../base/clock.js';
import { nextTurn } from '../../base/event-loop-turn.js';

/**
 * Maximum duration of one timer. A longer pause uses several timers, because Node.js timers fire immediately if their
 * delay is longer than 24 days.
 */
const maxTimerMs = 60_000;

/**
 * Tells the holder of a lock whether it may continue to work. While `isGuarded` returns true, the holder must stop when
 * its lease ends. Otherwise, it may continue.
 */
export class LeaseGuard implements Guard {
  /** Time at which the holder learned that its lease is lost. Infinity if the lease is not lost. */
  lostMs = Infinity;
  #wake: (() => void) | null = null;
  #keptUntilMs = -Infinity;
  readonly #stopListening: () => void;

  constructor(
    private readonly grant: Grant,
    readonly isGuarded: () => boolean,
    /** Whether to record when the lease is lost, even if the holder need not stop. */
    listening: boolean,
    private readonly cancel: Cancel,
    /** Is called when the lease is lost, with the time until which the holder still counts as a valid holder. */
    onLost: (untilMs: number) => void,
  ) {
    const recordsLoss = isGuarded() || listening;
    this.#stopListening = grant.onLost(() => {
      if (recordsLoss) this.#lose();
      onLost(isGuarded() ? this.untilMs : grant.validUntilMs);
    });
  }

  get untilMs(): number {
    return Math.min(this.grant.validUntilMs, this.lostMs);
  }

  mayProceed(): boolean {
    return !this.isGuarded() || nowMs() < this.untilMs;
  }

  pause(ms: number): Promise<void> {
    return ms <= 0 && this.#keptUntilMs === -Infinity ? nextTurn() : this.#pauseFor(ms);
  }

  /** Makes the holder keep the lock at least until this time, even if its work takes less time. */
  keepUntil(ms: number): void {
    this.#keptUntilMs = ms;
  }

  letGo(): void {
    this.#keptUntilMs = -Infinity;
    this.#wakeUp();
  }

  close(): void {
    this.#stopListening();
  }

  #lose(): void {
    this.lostMs = nowMs();
    if (this.isGuarded()) this.#wakeUp();
  }

  async #pauseFor(ms: number): Promise<void> {
    const untilMs = nowMs() + ms;
    await nextTurn();
    const stopListening = this.cancel.onCancel(() => this.#wakeUp());
    for (;;) {
      const now = nowMs();
      const endMs = Math.max(untilMs, this.#keptUntilMs);
      const wakeMs = this.isGuarded() ? Math.min(endMs, this.untilMs) : endMs;
      if (now >= wakeMs || this.cancel.cancelled) break;
      await this.#waitForTimer(Math.min(maxTimerMs, wakeMs - now));
    }
    stopListening();
  }

  #waitForTimer(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const stopTimer = after(ms, resolve);
      this.#wake = () => {
        stopTimer();
        resolve();
      };
    });
  }

  #wakeUp(): void {
    this.#wake?.();
  }
}
