/** Detects pauses of this process, which can make a correct lock look broken. */
import { every, nowMs, wallClock } from './clock.js';

/**
 * Maximum time for which the lockbench process may be stalled, for example by a suspended machine. After a longer
 * stall, the results of the run cannot be trusted.
 */
export const standstillLimitMs = 2000;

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
