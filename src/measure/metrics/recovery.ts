/**
 * Measures how much an injected fault reduced the throughput, and how long the recovery took.
 * Some faults force a client to keep its lock, which blocks the other clients. Unless another client takes over the
 * lock, the measurement begins after this forced wait.
 */
import { rowFlags, type FaultRecord, type GrantRows } from '../../contract/index.js';
import {
  nobodyOnNewPrimary,
  type AffectedHolder,
  type CompletedFault,
  type FaultRecordBase,
  type Flow,
} from '../../faults/shared/completed-fault.js';

/** The throughput has recovered when it reaches this share of the throughput before the fault. */
const recoveredShare = 0.95;
/** Length of the intervals in which throughput is measured. */
const rateMs = 500;
/**
 * Minimum number of grants before the fault. With fewer grants, the throughput before the fault is not accurate enough
 * for a comparison.
 */
const leastGrants = 20;
/** A successful acquire in the last 100 ms of a fault shows that the lock stayed available. */
const pauseMs = 100;

const notMeasured: Pick<FaultRecord, Flow> = {
  longestGap: null,
  firstGrantMs: null,
  dipped: false,
  recoveredMs: null,
  gapBeforeMs: null,
};

/** Measures how one fault affected the throughput. All times are in ms since the start of the measurement. */
export class Recovery {
  readonly #record: FaultRecordBase;
  readonly #sleep: TakeoverSearch | null;
  readonly #kept: TakeoverSearch | null;
  readonly #whyUntested: string | null;
  readonly #whyNoTakeover: string;
  readonly #promotedMs: number;
  /** Throughput, measured from the start of the fault. */
  readonly #whole: Throughput;
  /** Throughput, measured from the end of a forced wait. In a forced wait, lockbench makes one client keep the lock. */
  readonly #afterHolder: Throughput;

  constructor(
    {
      record,
      preparationStartMs,
      sleep,
      kept,
      whyUntested = null,
      whyNoTakeover,
      promotedMs = -Infinity,
    }: CompletedFault,
    windowNs: readonly [openNs: number, closeNs: number],
  ) {
    const startedMs = record.startedMs ?? Infinity;
    this.#record = record;
    this.#whyUntested = whyUntested;
    this.#promotedMs = promotedMs;
    this.#whyNoTakeover = whyNoTakeover ?? 'no other client acquired the lock while its holder was stalled';
    this.#sleep = sleep === undefined ? null : new TakeoverSearch(sleep, windowNs[0]);
    this.#kept = kept === undefined ? null : new TakeoverSearch(kept, windowNs[0]);
    const throughputFrom = (fromMs: number): Throughput => new Throughput(record, preparationStartMs, fromMs, windowNs);
    this.#whole = throughputFrom(startedMs);
    this.#afterHolder = kept === undefined ? this.#whole : throughputFrom(kept.untilMs);
  }

  rows(rows: GrantRows): void {
    this.#sleep?.rows(rows);
    this.#kept?.rows(rows);
    this.#whole.rows(rows);
    if (this.#afterHolder !== this.#whole) this.#afterHolder.rows(rows);
  }

  result(): FaultRecord {
    const record = this.#withEffect();
    if (record.startedMs === null) return { ...record, ...notMeasured };
    return { ...record, ...(this.#kept?.isFound === true ? this.#whole : this.#afterHolder).result() };
  }

  #withEffect(): FaultRecordBase {
    const record = this.#record;
    if (!record.effective) return record;
    const whyUntested = this.#whyUntested ?? (this.#whole.lastGrantMs < this.#promotedMs ? nobodyOnNewPrimary : null);
    if (whyUntested !== null && this.#kept?.hasOverlapped !== true) return { ...record, whyUntested };
    if (this.#sleep === null || this.#sleep.isFound) return record;
    return { ...record, effective: false, whyNoEffect: this.#whyNoTakeover };
  }
}

/** Detects whether another client got the lock while its holder was paused or was forced to keep it. */
class TakeoverSearch {
  isFound = false;
  /** True if the holder was still working at that time. `holder.untilMs` is later, because it includes the release. */
  hasOverlapped = false;
  #leaveNs = -Infinity;

  constructor(
    private readonly holder: AffectedHolder,
    private readonly openNs: number,
  ) {}

  rows({ count, enterNs, leaveNs, flags, key, contender }: GrantRows): void {
    const { holder, openNs } = this;
    for (let row = 0; row < count && !this.isFound; row += 1) {
      const enterMs = (enterNs[row] - openNs) / 1e6;
      if (contender[row] === holder.contender && enterMs <= holder.fromMs) this.#leaveNs = leaveNs[row];
      this.isFound =
        key[row] === holder.key &&
        contender[row] !== holder.contender &&
        enterMs > holder.fromMs &&
        enterMs < holder.untilMs &&
        (flags[row] & rowFlags.unknown) === 0;
      this.hasOverlapped = this.isFound && enterNs[row] < this.#leaveNs;
    }
  }
}

class Throughput {
  lastGrantMs = -Infinity;
  readonly #closeMs: number;
  readonly #startedMs: number;
  /**
   * Start time for measuring the throughput. This is the start of the fault, unless the fault makes a client keep its
   * lock. In that case, it is the time at which the client may release the lock.
   */
  readonly #undisturbedMs: number;
  /** Time at which the fault ended. Null if the fault did not end during the measurement. */
  readonly #healedMs: number | null;
  readonly #beforeMs: number;
  #hasCrash = false;
  #sinceMs: number;
  #longestGap: FaultRecord['longestGap'] = null;
  #gapBeforeMs = 0;
  #lastBeforeMs = 0;
  #continued = false;
  #firstMs: number | null = null;
  /**
   * Number of grants shortly before the fault (`#before`) and shortly after it began (`#duringFault`). The comparison
   * shows whether the fault reduced the throughput.
   */
  #before = 0;
  #duringFault = 0;
  /**
   * Ring buffer with the times of the latest successful acquires. It is used to detect when the throughput recovers.
   */
  #latestMs: Float64Array | null = null;
  #after = 0;
  #recoveredMs: number | null = null;

  constructor(
    { startedMs, healedMs }: FaultRecordBase,
    private readonly preparationStartMs: number,
    undisturbedMs: number,
    private readonly windowNs: readonly [openNs: number, closeNs: number],
  ) {
    const closeMs = (windowNs[1] - windowNs[0]) / 1e6;
    this.#closeMs = closeMs;
    this.#startedMs = this.#sinceMs = startedMs ?? Infinity;
    this.#undisturbedMs = Math.max(this.#startedMs, Math.min(closeMs, undisturbedMs));
    this.#healedMs = healedMs === null || healedMs >= closeMs ? null : Math.max(healedMs, this.#undisturbedMs);
    this.#beforeMs = Math.max(0, preparationStartMs - 2 * rateMs);
  }

  rows({ count, enterNs, flags }: GrantRows): void {
    const [openNs, closeNs] = this.windowNs;
    for (let row = 0; row < count; row += 1) {
      // After a client has crashed, the remaining clients cannot reach the earlier throughput.
      this.#hasCrash ||= (flags[row] & rowFlags.open) !== 0;
      if ((flags[row] & rowFlags.unknown) !== 0 || enterNs[row] < openNs || enterNs[row] >= closeNs) continue;
      this.#granted((enterNs[row] - openNs) / 1e6);
    }
  }

  result(): Pick<FaultRecord, Flow> {
    this.#gap(null);
    const healedMs = this.#healedMs;
    const firstGrantMs =
      healedMs === null || this.#continued || this.#firstMs === null ? null : this.#firstMs - healedMs;
    const fellShort = this.#undisturbedMs + rateMs <= this.#closeMs && this.#duringFault < this.#recoveredCount();
    const dipped = !this.#hasCrash && this.#before >= leastGrants && fellShort;
    return {
      longestGap: this.#longestGap,
      gapBeforeMs: this.#gapBeforeMs,
      firstGrantMs,
      dipped,
      recoveredMs: dipped ? this.#recoveredMs : null,
    };
  }

  #granted(ms: number): void {
    this.lastGrantMs = ms;
    if (ms < this.preparationStartMs) {
      this.#gapBeforeMs = Math.max(this.#gapBeforeMs, ms - this.#lastBeforeMs);
      this.#lastBeforeMs = ms;
    }
    if (ms >= this.#beforeMs && ms < this.preparationStartMs) this.#before += 1;
    if (ms >= this.#undisturbedMs && ms < this.#undisturbedMs + rateMs) this.#duringFault += 1;
    if (ms >= this.#startedMs) this.#gap(ms);
    const healedMs = this.#healedMs;
    if (healedMs === null) return;
    if (ms > healedMs - pauseMs && ms < healedMs) this.#continued = true;
    if (ms < healedMs) return;
    this.#firstMs ??= ms;
    if (this.#before >= leastGrants && this.#recoveredMs === null) this.#addAfterHealing(ms, healedMs);
  }

  #gap(atMs: number | null): void {
    const untilMs = atMs ?? this.#closeMs;
    const ms = untilMs - Math.max(this.#sinceMs, Math.min(this.#undisturbedMs, untilMs));
    if (this.#longestGap === null || ms > this.#longestGap.ms) this.#longestGap = { ms, untilMs: atMs };
    this.#sinceMs = untilMs;
  }

  #recoveredCount(): number {
    return Math.ceil(((recoveredShare * this.#before) / (this.preparationStartMs - this.#beforeMs)) * rateMs);
  }

  #addAfterHealing(ms: number, healedMs: number): void {
    const latest = (this.#latestMs ??= new Float64Array(this.#recoveredCount()));
    latest[this.#after % latest.length] = ms;
    this.#after += 1;
    if (this.#after < latest.length) return;
    const oldest = latest[this.#after % latest.length];
    if (ms - oldest <= rateMs) this.#recoveredMs = Math.max(0, oldest - healedMs);
  }
}
