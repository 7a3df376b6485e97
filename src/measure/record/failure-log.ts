/** Records when requests of one worker went without the lock, but only while this worker got no lock for a long time. */
import { shortestOutageMs } from '../../rules/outages.js';

/** Requests for one key that followed each other closely. The times are in ms since the start of the measurement. */
export interface FailedSpan {
  /** -1 for several keys. */
  readonly key: number;
  fromMs: number;
  untilMs: number;
}

const longestPauseMs = 100;
const mostKeys = 256;
/** Beyond this number of spans, a pause no longer begins a new one. */
const mostSpans = 50_000;

export class FailureLog {
  readonly #spans: FailedSpan[] = [];
  /** The latest span of each key since the last grant. */
  readonly #latest = new Map<number, FailedSpan>();
  /** The number of spans at the last grant. */
  #keptCount = 0;
  #grantedMs = 0;
  /** The end of the latest long time without a grant. */
  #gapEndMs = -Infinity;

  failed(key: number, fromMs: number, untilMs: number): void {
    if (untilMs <= 0) return;
    const isTracked = this.#latest.size < mostKeys || this.#latest.has(key);
    const span = { key: isTracked ? key : -1, fromMs, untilMs };
    const latest = this.#latest.get(span.key);
    if (latest !== undefined && (fromMs - latest.untilMs <= longestPauseMs || this.#spans.length > mostSpans)) {
      latest.fromMs = Math.min(latest.fromMs, fromMs);
      latest.untilMs = untilMs;
      return;
    }
    this.#latest.set(span.key, span);
    this.#spans.push(span);
  }

  granted(atMs: number): void {
    if (atMs - this.#grantedMs >= shortestOutageMs) this.#gapEndMs = atMs;
    this.#grantedMs = atMs;
    if (this.#latest.size === 0) return;
    for (const span of this.#spans.splice(this.#keptCount)) if (span.fromMs < this.#gapEndMs) this.#spans.push(span);
    this.#keptCount = this.#spans.length;
    this.#latest.clear();
  }

  list(): readonly FailedSpan[] {
    return this.#spans;
  }
}
