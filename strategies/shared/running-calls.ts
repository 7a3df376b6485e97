/** Counts the calls of a lock that have not returned. */
import type { Backlog } from '../../src/contract/index.js';

export class RunningCalls {
  #pending = 0;
  #peak = 0;
  #idle: PromiseWithResolvers<void> | null = null;

  begins(): void {
    this.#pending += 1;
    this.#peak = Math.max(this.#peak, this.#pending);
  }

  ended(): void {
    this.#pending -= 1;
    if (this.#pending > 0) return;
    this.#idle?.resolve();
    this.#idle = null;
  }

  async allEnded(): Promise<void> {
    if (this.#pending > 0) await (this.#idle ??= Promise.withResolvers()).promise;
  }

  backlog(): Backlog {
    return { pending: this.#pending, peak: this.#peak, dropped: 0 };
  }
}
