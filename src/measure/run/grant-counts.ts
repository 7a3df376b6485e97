/**
 * Calculates statistics from the recorded lock operations, such as how often the lock changed its holder. The records
 * must be sorted by the time at which the lock was granted.
 */
import { type GrantRows, type Holder, type SeriesPoint, rowFlags, type RunResult } from '../../contract/index.js';
import { OverlapSweep } from '../../verify/checks/shared/overlaps.js';

/**
 * Counts the violations (two clients hold the same lock) in each time interval. It uses the recorded operations, so it
 * is more exact than the live progress display.
 */
export class ViolationSeries {
  readonly #sweep: OverlapSweep;
  readonly #points: SeriesPoint[];
  #at = 0;

  constructor(keys: number, series: readonly SeriesPoint[], openNs: number) {
    this.#points = series.map((point) => ({ ...point, violations: 0, violationMs: null }));
    this.#sweep = new OverlapSweep(keys, (atNs) => this.#found((atNs - openNs) / 1e6));
  }

  rows(block: GrantRows): void {
    this.#sweep.rows(block);
  }

  result(): readonly SeriesPoint[] {
    return this.#points;
  }

  #found(ms: number): void {
    if (ms < 0) return;
    while (this.#at < this.#points.length && ms >= this.#points[this.#at].tMs) this.#at += 1;
    const point = this.#points.at(this.#at);
    if (point === undefined) return;
    const violationMs = point.violationMs ?? ms;
    this.#points[this.#at] = { ...point, violations: point.violations + 1, violationMs };
  }
}

/** Counts hand-offs. A hand-off means that the lock goes to another client than before. */
export class Handoffs {
  count = 0;
  /** The part of `count` that did not wait for a server. */
  local = 0;
  readonly #last: Int32Array;

  constructor(
    keys: number,
    private readonly windowNs: readonly [openNs: number, closeNs: number],
  ) {
    this.#last = new Int32Array(keys).fill(-1);
  }

  rows({ count, key, contender, enterNs, flags }: GrantRows): void {
    const [openNs, closeNs] = this.windowNs;
    for (let row = 0; row < count; row += 1) {
      if ((flags[row] & rowFlags.unknown) !== 0) continue;
      const before = this.#last[key[row]];
      this.#last[key[row]] = contender[row];
      const inWindow = enterNs[row] >= openNs && enterNs[row] < closeNs;
      if (!inWindow || before < 0 || before === contender[row]) continue;
      this.count += 1;
      if ((flags[row] & rowFlags.localHandoff) !== 0) this.local += 1;
    }
  }
}

/** Counts the measured jobs that outlasted their lease. */
export class OutlastingJobs {
  /** The jobs that had to stop at the end of their lease. */
  stopped = 0;
  /** The jobs that stopped at an end that lockbench had only assumed. `stopped` leaves them out. */
  assumed = 0;
  /** The jobs that were too long for their lease, and did not have to stop. */
  overrun = 0;

  constructor(private readonly holder: Holder) {}

  rows({ count, flags, leaveNs, validUntilNs }: GrantRows): void {
    const kinds = rowFlags.measured | rowFlags.unknown | rowFlags.open;
    for (let row = 0; row < count; row += 1) {
      const isTooLong = (flags[row] & rowFlags.tooLong) !== 0;
      if ((flags[row] & kinds) !== rowFlags.measured || (!isTooLong && leaveNs[row] < validUntilNs[row])) continue;
      const isAssumed = (flags[row] & rowFlags.assumedLease) !== 0;
      const hasStopped = this.holder === 'guarded' || (this.holder === 'auto' && !isTooLong);
      if (hasStopped) this[isAssumed ? 'assumed' : 'stopped'] += 1;
      else if (isTooLong && !isAssumed) this.overrun += 1;
    }
  }
}

/** Finds the longest job that ran from its start to its end within the measured time. */
export class LongestJob {
  ms = 0;

  constructor(private readonly windowNs: readonly [openNs: number, closeNs: number]) {}

  rows({ count, enterNs, leaveNs }: GrantRows): void {
    const [openNs, closeNs] = this.windowNs;
    for (let row = 0; row < count; row += 1)
      if (enterNs[row] >= openNs && leaveNs[row] <= closeNs)
        this.ms = Math.max(this.ms, (leaveNs[row] - enterNs[row]) / 1e6);
  }
}

interface DeadHolder {
  readonly key: number;
  readonly contender: number;
  readonly leftNs: number;
}

/** Counts the locks that crashed clients did not release, and measures how long these locks blocked other clients. */
export class OrphanedLocks {
  readonly dead: DeadHolder[] = [];
  #waiting: DeadHolder[] = [];
  #longestNs = 0;

  constructor(private readonly closeNs: number) {}

  rows({ count, key, contender, enterNs, leaveNs, flags }: GrantRows): void {
    for (let row = 0; row < count; row += 1) {
      if (this.#waiting.length > 0 && (flags[row] & rowFlags.unknown) === 0) this.#grantedAgain(key[row], enterNs[row]);
      if ((flags[row] & rowFlags.open) === 0) continue;
      const one = { key: key[row], contender: contender[row], leftNs: leaveNs[row] };
      this.dead.push(one);
      this.#waiting.push(one);
    }
  }

  /** If a lock was never granted again, it counts as blocked until the end of the measurement. */
  result(): RunResult['orphans'] {
    for (const key of new Set(this.#waiting.map((one) => one.key))) this.#grantedAgain(key, Infinity);
    return { count: this.dead.length, longestMs: this.#longestNs / 1e6 };
  }

  #grantedAgain(key: number, enterNs: number): void {
    this.#waiting = this.#waiting.filter((one) => {
      if (one.key !== key || enterNs <= one.leftNs) return true;
      this.#longestNs = Math.max(this.#longestNs, Math.min(enterNs, this.closeNs) - one.leftNs);
      return false;
    });
  }
}
