/**
 * The log of a client in an unwatched round. A successful request only leaves its clock readings here. `ContenderLog`
 * gets them in batches, between two requests, so each metric keeps one definition. Counting each request at once would
 * cost a sixth of the throughput, because the system calls in between push the counters out of the CPU's cache.
 */
import type { AcquireOutcome, Grant } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import { liveIndex } from '../record/shared.js';
import { ContenderLog, type Granted, type LogTargets } from './contender-log.js';
import type { ReleaseKind } from './tally.js';

/** A batch takes about 20 µs, for which the replies to other clients wait. */
const mostRequests = 32;
/** Keeps the counters of a slow lock up to date. */
const longestBatchNs = 50e6;

const field = { startNs: 0, enterNs: 1, freeNs: 2, validUntilMs: 3, roundMs: 4 } as const;
const fieldCount = Object.keys(field).length;

export class BatchedLog extends ContenderLog {
  readonly #readings = new Float64Array(mostRequests * fieldCount);
  /** Where the readings of the current request begin. Those before it belong to requests that have ended. */
  #at = 0;
  /** The live counter that includes the current request, as long as `ContenderLog` does not know the request. */
  #liveAt: number | null = null;
  #step: 'recorded' | 'acquiring' | 'releasing' = 'recorded';
  /** The time that `ContenderLog` reads during a batch. */
  #pastNs: number | null = null;

  constructor(targets: LogTargets, id: number, isGuarded: boolean) {
    super(targets, id, false, isGuarded);
  }

  protected override clockNs(): number {
    return this.#pastNs ?? nowNs();
  }

  override get isAcquiring(): boolean {
    return this.#step === 'acquiring' || super.isAcquiring;
  }

  override begins(key: number): void {
    const startNs = nowNs();
    this.#readings[this.#at + field.startNs] = startNs;
    this.row.key = key;
    this.measured = this.targets.tally.inWindow(startNs);
    this.#step = 'acquiring';
    this.#showAs(this.pendingIndexOf(startNs));
  }

  override answered(outcome: AcquireOutcome): number {
    const enterNs = nowNs();
    if (this.#step !== 'acquiring' || outcome.kind !== 'granted' || !isOrdinary(outcome, enterNs)) {
      this.catchUp();
      return super.answered(outcome);
    }
    this.#readings[this.#at + field.enterNs] = enterNs;
    this.#readings[this.#at + field.validUntilMs] = outcome.grant.validUntilMs;
    this.#readings[this.#at + field.roundMs] = outcome.roundMs ?? NaN;
    this.openNs = Math.min(this.openNs, enterNs);
    this.#step = 'releasing';
    this.#showAs(liveIndex.releasing);
    return enterNs;
  }

  override threw(error: unknown): number {
    this.catchUp();
    return super.threw(error);
  }

  override leaves(grant: Pick<Grant, 'validUntilMs'>, untilMs: number): number {
    return this.#step === 'recorded' ? super.leaves(grant, untilMs) : this.#readings[this.#at + field.enterNs];
  }

  override releaseEnded(kind: ReleaseKind): void {
    if (this.#step === 'recorded' || kind !== 'released') {
      this.catchUp();
      return super.releaseEnded(kind);
    }
    this.freeNs = this.#readings[this.#at + field.freeNs] = nowNs();
    this.#at += fieldCount;
    this.#step = 'recorded';
    this.#showAs(null);
    const isOld = this.freeNs - this.#readings[field.startNs] > longestBatchNs;
    if (isOld || this.#at === this.#readings.length) this.catchUp();
  }

  override abandon(): void {
    this.catchUp();
    super.abandon();
  }

  /** Records the requests that have ended, and the current one as far as it has come. */
  override catchUp(): void {
    for (let at = 0; at < this.#at; at += fieldCount) {
      this.#replayStart(at);
      this.#replayGrant(at);
      this.#pastNs = this.#readings[at + field.freeNs];
      super.releaseEnded('released');
    }
    if (this.#step !== 'recorded') this.#replayStart(this.#at);
    if (this.#step === 'releasing') this.#replayGrant(this.#at);
    this.#showAs(null);
    this.#step = 'recorded';
    this.#at = 0;
    this.#pastNs = null;
  }

  #replayStart(at: number): void {
    this.#pastNs = this.#readings[at + field.startNs];
    super.begins(this.row.key, this.#pastNs);
  }

  #replayGrant(at: number): void {
    const grant = { validUntilMs: this.#readings[at + field.validUntilMs] };
    const roundMs = this.#readings[at + field.roundMs];
    this.#pastNs = this.#readings[at + field.enterNs];
    this.granted({ grant, tries: 1, decidedMs: this.#pastNs / 1e6, roundMs: Number.isNaN(roundMs) ? null : roundMs });
    super.leaves(grant, Infinity);
  }

  /** The main thread must see a call that is still running, so that it waits for the call at the end of the round. */
  #showAs(liveAt: number | null): void {
    const { live } = this.targets.columns;
    if (this.#liveAt !== null) live[this.#liveAt] -= 1;
    if (liveAt !== null) live[liveAt] += 1;
    this.#liveAt = liveAt;
  }
}

/** Returns whether the clock readings say everything about a grant. */
function isOrdinary(outcome: Granted, enterNs: number): boolean {
  const isSpecial = outcome.queued === true || outcome.isLocalHandoff === true;
  return outcome.tries === 1 && !isSpecial && outcome.grant.validUntilMs > enterNs / 1e6;
}
