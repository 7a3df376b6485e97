/** Reads the records of a round, and finds the times without a grant, with the requests that waited in them. */
import { shortestOutageMs, type Demand, type GrantGap } from '../../../rules/outages.js';
import { rowFlags, type GrantRows } from '../../../contract/index.js';
import type { AffectedHolder } from '../../../faults/shared/completed-fault.js';
import type { FailedSpan } from '../../record/failure-log.js';
import { emptyHistogram, recordNs } from '../../record/histogram.js';

interface Holder {
  readonly key: number;
  /** The time at which the holder left, lost its lease, crashed or was paused. */
  readonly liveUntilMs: number;
  readonly leftMs: number;
  readonly releasedMs: number;
}

interface OpenGap extends GrantGap {
  readonly demands: Demand[];
  readonly heldUntilMs: ReadonlyMap<number, number>;
}

/** A long job of an unmeasured client explains why the others wait. */
const isLongJob = (rows: GrantRows, row: number): boolean =>
  rows.leaveNs[row] - rows.enterNs[row] > shortestOutageMs * 1e6;

export class GrantGaps {
  /** The grants of the warm-up, and the time of the first one. */
  readonly warmup = { grants: 0, fromMs: 0 };
  /** The waits of all successful requests, including those of the warm-up, whose first request finds the lock free. */
  readonly waits = emptyHistogram();
  readonly #gaps: OpenGap[] = [];
  readonly #openNs: number;
  readonly #closeMs: number;
  #holders: Holder[] = [];
  #mostHolders = 0;
  #grantedMs = 0;

  constructor(
    [openNs, closeNs]: readonly [openNs: number, closeNs: number],
    private readonly paused: readonly AffectedHolder[] = [],
    /** Number of measured clients. The client that connects after a failover must not hide their outage. */
    private readonly clients = Infinity,
  ) {
    this.#openNs = openNs;
    this.#closeMs = (closeNs - openNs) / 1e6;
  }

  rows(rows: GrantRows): void {
    for (let row = 0; row < rows.count; row += 1) this.row(rows, row);
  }

  row(rows: GrantRows, row: number): void {
    if ((rows.flags[row] & rowFlags.unknown) !== 0) return;
    recordNs(this.waits, 1000 * rows.acquireUs[row]);
    const enterMs = (rows.enterNs[row] - this.#openNs) / 1e6;
    if (enterMs < 0) {
      this.warmup.grants += 1;
      this.warmup.fromMs = Math.min(this.warmup.fromMs, enterMs);
    } else if (rows.contender[row] < this.clients) {
      this.#endGap(Math.min(enterMs, this.#closeMs));
      this.#addDemand(rows.key[row], enterMs - rows.acquireUs[row] / 1000, enterMs, false);
    }
    if (rows.contender[row] < this.clients || isLongJob(rows, row)) this.#addHolder(rows, row, enterMs);
  }

  /** Call it once, after all rows. */
  close(failures: readonly FailedSpan[]): readonly GrantGap[] {
    this.#endGap(this.#closeMs);
    for (const { key, fromMs, untilMs } of failures) this.#addDemand(key, fromMs, untilMs, true);
    return this.#gaps;
  }

  #endGap(untilMs: number): void {
    const fromMs = this.#grantedMs;
    this.#grantedMs = untilMs;
    if (untilMs - fromMs <= shortestOutageMs) return;
    this.#forgetHolders(fromMs);
    const heldUntilMs = new Map<number, number>();
    const demands: Demand[] = [];
    for (const { key, liveUntilMs, leftMs, releasedMs } of this.#holders) {
      heldUntilMs.set(key, Math.max(liveUntilMs, heldUntilMs.get(key) ?? -Infinity));
      // A client that waits for its release cannot ask for the next lock.
      if (liveUntilMs === leftMs)
        demands.push({ fromMs: leftMs, untilMs: releasedMs, heldUntilMs: leftMs, hasFailed: false });
    }
    this.#gaps.push({ fromMs, untilMs, isLast: untilMs === this.#closeMs, demands, heldUntilMs });
  }

  #addDemand(key: number, fromMs: number, untilMs: number, hasFailed: boolean): void {
    for (let at = this.#gaps.length - 1; at >= 0 && this.#gaps[at].untilMs > fromMs; at -= 1) {
      const gap = this.#gaps[at];
      if (gap.fromMs >= untilMs) continue;
      gap.demands.push({ fromMs, untilMs, hasFailed, heldUntilMs: gap.heldUntilMs.get(key) ?? -Infinity });
    }
  }

  #addHolder(rows: GrantRows, row: number, enterMs: number): void {
    const leftMs = (rows.leaveNs[row] - this.#openNs) / 1e6;
    const releasedMs = leftMs + rows.releaseUs[row] / 1000;
    const pause = this.paused.find((one) => one.contender === rows.contender[row] && one.untilMs > enterMs);
    const leaseEndMs = (rows.validUntilNs[row] - this.#openNs) / 1e6;
    const liveUntilMs = Math.min(leftMs, leaseEndMs, pause?.fromMs ?? Infinity);
    this.#holders.push({ key: rows.key[row], liveUntilMs, leftMs, releasedMs });
    if (this.#holders.length > this.#mostHolders) this.#forgetHolders(enterMs);
  }

  #forgetHolders(beforeMs: number): void {
    this.#holders = this.#holders.filter(({ releasedMs }) => releasedMs > beforeMs);
    this.#mostHolders = 2 * this.#holders.length + 256;
  }
}
