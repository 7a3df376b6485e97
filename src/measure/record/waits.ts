/** Records the longest waits for a lock. A wait begins with a failed attempt, and includes the retries that follow. */
import type { Wait } from '../../contract/index.js';

const maxWaits = 64;
/** Maximum pause between two attempts that count as one wait. After a longer pause, a new wait begins. */
const maxPauseNs = 100e6;

export class WaitLog {
  readonly #current = new Map<number, { key: number; sinceNs: number; untilNs: number }>();
  #longest: Wait[] = [];

  attempt(contender: number, key: number, startNs: number, endNs: number, granted: boolean): void {
    let current = this.#current.get(contender);
    if (current !== undefined && (current.key !== key || startNs - current.untilNs > maxPauseNs)) {
      this.#end(contender);
      current = undefined;
    }
    if (current === undefined) {
      if (granted) return;
      this.#current.set(contender, { key, sinceNs: startNs, untilNs: endNs });
      return;
    }
    current.untilNs = endNs;
    if (granted) this.#end(contender);
  }

  list(): readonly Wait[] {
    for (const contender of this.#current.keys()) this.#end(contender);
    return this.#longest;
  }

  #end(contender: number): void {
    const { key, sinceNs, untilNs } = this.#current.get(contender)!;
    this.#current.delete(contender);
    this.#longest.push({ key, sinceNs, untilNs });
    if (this.#longest.length < 2 * maxWaits) return;
    this.#longest.sort((a, b) => b.untilNs - b.sinceNs - (a.untilNs - a.sinceNs));
    this.#longest = this.#longest.slice(0, maxWaits);
  }
}
