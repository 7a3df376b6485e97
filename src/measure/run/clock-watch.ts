/**
 * Detects jumps of the system clock, for example after a manual change or after the computer was suspended. Redis uses
 * the system clock to expire locks, so a jump can end a lock too early.
 */
import { nowMs, wallClock } from '../../base/clock.js';

const jumpMs = 20;
/** Maximum time in ms between reading the two clocks. After a longer pause, their values cannot be compared. */
const readLimitMs = 2;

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
