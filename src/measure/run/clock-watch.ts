/** Detects two events that can make a correct lock look broken: a jump of the clock, and a pause of this process. */
import { every, nowMs, wallClock } from '../../base/clock.js';

const jumpMs = 20;
/** Maximum time in ms between reading the two clocks. After a longer pause, their values cannot be compared. */
const readLimitMs = 2;

/**
 * Detects jumps of the system clock, for example after a manual change or after the computer was suspended. Redis uses
 * the system clock to expire locks, so a jump can end a lock too early.
 */
export class ClockWatch {
  readonly disturbances: string[] = [];
  #aheadMs = NaN;

  /** Checks whether the system clock has jumped since the last call. Must be called at short intervals. */
  look(): void {
    const beforeMs = nowMs();
    const wallMs = wallClock().getTime();
    if (nowMs() - beforeMs > readLimitMs) return;
    const aheadMs = wallMs - beforeMs;
    const byMs = aheadMs - this.#aheadMs;
    if (Math.abs(byMs) > jumpMs)
      this.disturbances.push(
        `the system clock of this machine jumped ${byMs < 0 ? 'back' : 'forward'} by ${(Math.abs(byMs) / 1000).toFixed(2)} s`,
      );
    this.#aheadMs = aheadMs;
  }
}

/** Measures the longest pause of this process. No moment between its creation and the last `look` is left out. */
export class StandstillWatch {
  #last = readClocks();
  #longestMs = 0;

  /** @param pollMs The usual time between two calls of `look`, which is no pause. */
  constructor(private readonly pollMs: number) {}

  /** Returns the longest pause so far, in ms. */
  look(): number {
    const [last, now] = [this.#last, readClocks()];
    this.#last = now;
    // `nowMs` stops while the computer is suspended, but `wallClock` continues. So use the larger difference.
    const passedMs = Math.max(now.ms - last.ms, now.wallMs - last.wallMs);
    return (this.#longestMs = Math.max(this.#longestMs, passedMs - this.pollMs));
  }

  /** Calls `look` regularly while `work` runs. */
  during<T>(work: () => Promise<T>): Promise<T> {
    return work().finally(every(this.pollMs, () => this.look()));
  }
}

function readClocks(): { readonly ms: number; readonly wallMs: number } {
  return { ms: nowMs(), wallMs: wallClock().getTime() };
}
