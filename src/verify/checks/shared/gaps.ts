/**
 * Finds gaps: periods in which a lock was free although contenders waited for it. Ignores very short gaps, because the
 * next contender always needs some time to get the lock.
 */
import { rowFlags, type GrantRows, type History, type RunResult } from '../../../contract/index.js';

interface Span {
  readonly fromNs: number;
  readonly toNs: number;
}

export interface Gap extends Span {
  readonly key: number;
}

/**
 * A period in which a lock was free. `waitedSinceNs` and `waiting` are filled in later, because the wait of a client is
 * recorded only after that wait has ended.
 */
interface FreeTime extends Gap {
  /** Time at which the first of the waiting contenders began to wait. Infinity if no waiting contender is known yet. */
  waitedSinceNs: number;
  waiting: number;
}

interface KeyGaps {
  gaps: number;
  ms: number;
  shortestMs: number;
  longestMs: number;
  waiting: number;
}

export interface GapOptions {
  readonly leastNs: number;
  readonly windowNs: readonly [fromNs: number, toNs: number];
}

/**
 * Limits the memory for `FreeTime` objects. Above this number, the oldest one is evaluated early, so its count of
 * waiting clients may be too low.
 */
const freeTimesLimit = 2 ** 18;
/** A successful wait ends when the lock is granted. The two recorded times may differ by at most this tolerance. */
const entryNs = 1e6;

export class GapFinder {
  longest: Gap | null = null;
  readonly ofKey = new Map<number, KeyGaps>();
  readonly #heldUntilNs: Float64Array;
  /**
   * Maps each lock to the waiting times of requests that failed or needed retries. For all other requests, the waiting
   * time is stored with the grant.
   */
  readonly #waits = new Map<number, Span[]>();
  /**
   * Periods in which a lock was free, sorted by their end. The periods before the index `#oldest` have already been
   * evaluated.
   */
  #freeTimes: FreeTime[] = [];
  #oldest = 0;
  readonly #freeTimesOf = new Map<number, FreeTime[]>();

  constructor(
    { rows, waits }: Pick<History, 'rows' | 'waits'>,
    private readonly options: GapOptions,
  ) {
    const keys = waits.reduce((most, { key }) => Math.max(most, key + 1), rows.keys);
    this.#heldUntilNs = new Float64Array(keys).fill(options.windowNs[0]);
    for (const { key, sinceNs, untilNs } of waits)
      this.#waits.getOrInsert(key, []).push({ fromNs: sinceNs, toNs: untilNs });
  }

  /** Processes the next block of lock grants. The grants must be sorted by time. */
  rows(rows: GrantRows): void {
    const { leastNs, windowNs } = this.options;
    for (let row = 0; row < rows.count; row += 1) {
      // Skips attempts that got no answer from the servers, because `#waits` already contains their waiting time.
      if ((rows.flags[row] & rowFlags.unknown) !== 0) continue;
      const key = rows.key[row];
      const enterNs = rows.enterNs[row];
      const fromNs = this.#heldUntilNs[key];
      const toNs = Math.min(enterNs, windowNs[1]);
      if (toNs - fromNs >= leastNs) this.#addFreeTime({ key, fromNs, toNs, waitedSinceNs: Infinity, waiting: 0 });
      if (this.#freeTimesOf.has(key))
        this.#addWait(key, { fromNs: enterNs - rows.acquireUs[row] * 1e3, toNs: enterNs });
      this.#heldUntilNs[key] = Math.max(fromNs, heldUntilNs(rows, row));
    }
  }

  /** Evaluates the remaining periods in which a lock was free. Call this after the last call of `rows`. */
  close(): void {
    for (; this.#oldest < this.#freeTimes.length; this.#oldest += 1) this.#evaluate(this.#freeTimes[this.#oldest]);
    for (const key of this.#waits.keys()) {
      const span = { fromNs: this.#heldUntilNs[key], toNs: this.options.windowNs[1] };
      this.#evaluate({ key, ...span, waitedSinceNs: Infinity, waiting: 0 });
    }
  }

  isLastAttempt(key: number, attempt: Span): boolean {
    return (this.#waits.get(key) ?? []).some(
      (wait) => wait.fromNs <= attempt.fromNs && Math.abs(wait.toNs - attempt.toNs) < entryNs,
    );
  }

  #addFreeTime(freeTime: FreeTime): void {
    this.#freeTimes.push(freeTime);
    this.#freeTimesOf.getOrInsert(freeTime.key, []).push(freeTime);
    if (this.#freeTimes.length - this.#oldest <= freeTimesLimit) return;
    const oldest = this.#freeTimes[this.#oldest];
    this.#oldest += 1;
    this.#evaluate(oldest);
    const rest = this.#freeTimesOf.get(oldest.key)!;
    if (rest.length === 1) this.#freeTimesOf.delete(oldest.key);
    else rest.shift();
    if (this.#oldest < freeTimesLimit) return;
    this.#freeTimes = this.#freeTimes.slice(this.#oldest);
    this.#oldest = 0;
  }

  #addWait(key: number, wait: Span): void {
    if (this.isLastAttempt(key, wait)) return;
    const freeTimes = this.#freeTimesOf.get(key)!;
    for (let at = freeTimes.length - 1; at >= 0 && freeTimes[at].toNs > wait.fromNs; at -= 1) {
      freeTimes[at].waitedSinceNs = Math.min(freeTimes[at].waitedSinceNs, wait.fromNs);
      freeTimes[at].waiting += 1;
    }
  }

  #evaluate({ key, fromNs, toNs, waitedSinceNs, waiting }: FreeTime): void {
    const others = this.#waits.get(key) ?? [];
    const gap = longestCovered({ fromNs, toNs }, [...others, { fromNs: waitedSinceNs, toNs }]);
    if (gap === null || gap.toNs - gap.fromNs < this.options.leastNs) return;
    if (this.longest === null || gap.toNs - gap.fromNs > this.longest.toNs - this.longest.fromNs)
      this.longest = { key, ...gap };
    const ms = (gap.toNs - gap.fromNs) / 1e6;
    const before = this.ofKey.get(key) ?? { gaps: 0, ms: 0, shortestMs: Infinity, longestMs: 0, waiting: 0 };
    const atEnd = others.filter((wait) => wait.fromNs < gap.toNs && wait.toNs >= gap.toNs).length + waiting;
    this.ofKey.set(key, {
      gaps: before.gaps + 1,
      ms: before.ms + ms,
      shortestMs: Math.min(before.shortestMs, ms),
      longestMs: Math.max(before.longestMs, ms),
      waiting: Math.max(before.waiting, atEnd),
    });
  }
}

/** A lock must be free for at least this time to count as a gap. Shorter periods are normal on a busy machine. */
const leastGapMs = 250;
/**
 * A wait of at least 90 % of the TTL counts as a wait for a whole lease. Such a wait suggests that nobody released the
 * lock, and that it expired.
 */
const leaseShare = 0.9;

/** Finds the lock that was free for the longest total time while contenders waited for it. */
export class WorstKeyGaps {
  readonly #gaps: GapFinder;
  readonly #leaseNs: number;
  readonly #leaseLongWaits = new Map<number, number>();

  constructor(
    history: Pick<History, 'rows' | 'waits' | 'windowNs'>,
    { ttlMs, retryMaxMs }: { readonly ttlMs: number; readonly retryMaxMs: number },
  ) {
    const leastNs = Math.max(leastGapMs, ttlMs / 2, 2 * retryMaxMs) * 1e6;
    this.#gaps = new GapFinder(history, { leastNs, windowNs: history.windowNs });
    this.#leaseNs = leaseShare * ttlMs * 1e6;
    for (const { key, sinceNs, untilNs } of history.waits)
      if (untilNs - sinceNs >= this.#leaseNs) this.#countLongWait(key);
  }

  rows(rows: GrantRows): void {
    this.#gaps.rows(rows);
    for (let row = 0; row < rows.count; row += 1) {
      if ((rows.flags[row] & rowFlags.unknown) !== 0) continue;
      const [key, waitNs, toNs] = [rows.key[row], rows.acquireUs[row] * 1e3, rows.enterNs[row]];
      if (waitNs >= this.#leaseNs && !this.#gaps.isLastAttempt(key, { fromNs: toNs - waitNs, toNs }))
        this.#countLongWait(key);
    }
  }

  /**
   * Returns the lock that was free for the longest total time while contenders waited for it. Returns null if there is
   * none. Call this function after the last call of `rows`.
   */
  result(): RunResult['unheld'] {
    this.#gaps.close();
    const [worst] = [...this.#gaps.ofKey].sort(([, a], [, b]) => b.ms - a.ms);
    if (worst === undefined) return null;
    const [key, gaps] = worst;
    return { key, ...gaps, leaseLongWaits: this.#leaseLongWaits.get(key) ?? 0 };
  }

  #countLongWait(key: number): void {
    this.#leaseLongWaits.set(key, (this.#leaseLongWaits.get(key) ?? 0) + 1);
  }
}

/**
 * Returns the time at which a holder stopped using the lock. For a crashed holder, returns the end of the lease. If a
 * crashed holder's lock never expires, returns the time of the grant: the lock is blocked but unused from then on.
 */
function heldUntilNs(rows: GrantRows, row: number): number {
  const validUntilNs = rows.validUntilNs[row];
  if ((rows.flags[row] & rowFlags.open) === 0) return Math.min(rows.leaveNs[row], validUntilNs);
  return validUntilNs === Infinity ? rows.enterNs[row] : validUntilNs;
}

function longestCovered(span: Span, waits: readonly Span[]): Span | null {
  const within = waits
    .map(({ fromNs, toNs }) => ({ fromNs: Math.max(fromNs, span.fromNs), toNs: Math.min(toNs, span.toNs) }))
    .filter(({ fromNs, toNs }) => toNs > fromNs)
    .sort((a, b) => a.fromNs - b.fromNs);
  let longest: Span | null = null;
  let current: Span | null = null;
  for (const wait of within) {
    current =
      current !== null && wait.fromNs <= current.toNs
        ? { fromNs: current.fromNs, toNs: Math.max(current.toNs, wait.toNs) }
        : wait;
    if (longest === null || current.toNs - current.fromNs > longest.toNs - longest.fromNs) longest = current;
  }
  return longest;
}
