/** Records the times in which a client kept asking for the lock without acquiring it, across its requests. */
import { leastLockoutMs } from '../../rules/starvation.js';
import { windowIndex } from './shared.js';

export interface UnservedSpan {
  readonly client: number;
  /** The key of the first request. */
  readonly key: number;
  readonly sinceNs: number;
  readonly untilNs: number;
}

/** A client that sends no request for longer than this is idle, and its span ends. */
const maxPauseNs = 1e9;

export class UnservedSpans {
  readonly #current = new Map<number, UnservedSpan>();
  readonly #kept: UnservedSpan[] = [];
  readonly #longestNs = new Map<number, number>();

  /** @param windowNs The start and the end of the measurement. They may change until it has ended. */
  constructor(private readonly windowNs: ArrayLike<number>) {}

  requestEnded(client: number, key: number, startNs: number, endNs: number, isGranted: boolean): void {
    let first = this.#current.get(client);
    if (first !== undefined && startNs - first.untilNs > maxPauseNs) {
      this.#end(first);
      first = undefined;
    }
    const span = { client, key: first?.key ?? key, sinceNs: first?.sinceNs ?? startNs, untilNs: endNs };
    if (isGranted && endNs < this.windowNs[windowIndex.closeNs]) this.#end(span);
    else if (startNs < this.windowNs[windowIndex.closeNs]) this.#current.set(client, span);
  }

  /** Returns the spans that may be lockouts, each client's longest span, and those that no acquire has ended in time. */
  list(): readonly UnservedSpan[] {
    return [...this.#kept, ...this.#current.values()];
  }

  #end(span: UnservedSpan): void {
    this.#current.delete(span.client);
    const measuredNs = span.untilNs - Math.max(span.sinceNs, this.windowNs[windowIndex.openNs]);
    const isLongest = measuredNs > (this.#longestNs.get(span.client) ?? 0);
    if (isLongest) this.#longestNs.set(span.client, measuredNs);
    if (isLongest || measuredNs >= leastLockoutMs * 1e6) this.#kept.push(span);
  }
}
