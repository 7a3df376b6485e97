/**
 * Records the latencies and results of one client. This code must be fast, because it runs during the measurement.
 * After a change, check its speed with `npm run bench:micro`.
 */
import { rowFlags, type AcquireOutcome, type Failure, type Grant } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import type { ConflictDetector } from '../record/cell.js';
import type { Row } from '../record/chunks.js';
import { at } from '../record/counters.js';
import { tooFewServers } from '../record/error-kinds.js';
import { recordNs } from '../record/histogram.js';
import { liveIndex, type WorkerColumns } from '../record/shared.js';
import type { WaitLog } from '../record/waits.js';
import { canMeanBusy } from './error-causes.js';
import { isBlockedSince } from './watch.js';
import type { WorkerContext } from './worker-context.js';
import type { CallRequest, ReleaseKind, Tally } from './tally.js';
import { outcomeIndex, type OutcomeIndex } from '../record/request-log.js';

/**
 * Maximum delay in ms between the lock's own expiry check and the return of the acquire call. A longer delay suggests
 * that the lock's clock is wrong, so its timestamp is ignored.
 */
const deliveryLimitMs = 100;

export interface LogTargets {
  readonly cells: ConflictDetector;
  readonly columns: WorkerColumns;
  readonly tally: Tally;
  readonly waits: WaitLog;
  readonly writer: WorkerContext['writer'];
  readonly wasAnsweredSince?: WorkerContext['wasAnsweredSince'];
  readonly hasLostServersSince?: WorkerContext['hasLostServersSince'];
  readonly keyUsers?: WorkerContext['keyUsers'];
}

type Lease = Pick<Grant, 'validUntilMs'>;
export type Granted = Omit<Extract<AcquireOutcome, { kind: 'granted' }>, 'kind' | 'grant'> & { readonly grant: Lease };

type Stage = 'outside' | 'acquiring' | 'inside' | 'releasing';

export class ContenderLog {
  /** Time at which the client got its current lock, in ns. Infinity if the client holds no lock. */
  openNs = Infinity;
  freeNs = nowNs();
  /** Whether the current operation was scheduled to start during the measurement. */
  measured = false;
  /** How the latest acquire has ended. */
  outcome: OutcomeIndex = outcomeIndex.open;
  readonly row: Row = {
    enterNs: 0,
    leaveNs: 0,
    validUntilNs: 0,
    sendDelayNs: 0,
    acquireNs: 0,
    releaseNs: 0,
    key: 0,
    contender: 0,
    flags: 0,
  };
  #stage: Stage = 'outside';
  /** Index of the live counter of pending requests that includes the current one. Null if there is none. */
  #pendingAt: number | null = null;
  #intendedNs = 0;
  #startNs = 0;
  /** Time of the request's latest error that was retried, or else its start. */
  #attemptNs = 0;
  #leftNs = 0;
  /** End of the lease on this machine's clock, in ns. */
  #leaseEndNs = 0;
  /**
   * Offset in ns that converts local time to the central clock, in runs on several machines. -Infinity if the lease
   * expired before the central timestamp arrived.
   */
  #aheadNs = 0;
  #grant: Lease | null = null;
  #request: CallRequest | null = null;

  constructor(
    protected readonly targets: LogTargets,
    private readonly id: number,
    private readonly open: boolean,
    /** Whether the current job stops when its lease ends. */
    public guarded: boolean,
    /**
     * True in runs on several machines, where one central process timestamps the start and end of each critical
     * section.
     */
    private readonly confirmed = false,
  ) {
    this.row.contender = id;
  }

  protected clockNs(): number {
    return nowNs();
  }

  /** Records what a subclass has put off. */
  catchUp(): void {}

  /** Returns the index of the live counter of pending requests that a request belongs to. Null if there is none. */
  protected pendingIndexOf(intendedNs: number): number | null {
    if (this.measured) return liveIndex.pending;
    return this.targets.tally.isInWarmup(intendedNs) ? liveIndex.pendingFromWarmup : null;
  }

  begins(key: number, intendedNs: number): void {
    const { tally, columns } = this.targets;
    const { row, open } = this;
    const startNs = this.clockNs();
    this.#startNs = this.#attemptNs = startNs;
    this.targets.keyUsers?.requested(key);
    // With a fixed request rate, measure from the scheduled time. Otherwise measure from now, because a late timer is
    // not the fault of the lock.
    this.#intendedNs = open ? intendedNs : startNs;
    const measured = (this.measured = tally.inWindow(this.#intendedNs));
    this.#request = tally.nextRequest(measured);
    row.key = key;
    row.flags = measured ? rowFlags.measured : 0;
    row.sendDelayNs = startNs - this.#intendedNs;
    this.#stage = 'acquiring';
    tally.count(at.attempts, measured);
    if (tally.inWindow(startNs)) columns.live[liveIndex.startedInWindow] += 1;
    this.#pendingAt = this.pendingIndexOf(this.#intendedNs);
    if (this.#pendingAt !== null) columns.live[this.#pendingAt] += 1;
  }

  /** Records the result of an acquire call. Returns the current time, in ns. */
  answered(outcome: AcquireOutcome): number {
    if (outcome.kind === 'granted') return this.granted(outcome);
    const { tally, keyUsers } = this.targets;
    const endNs = this.clockNs();
    tally.count(at.tries, this.measured, outcome.tries);
    this.row.acquireNs = endNs - this.#startNs;
    if (outcome.kind === 'unknown' && outcome.failure.cause !== undefined) return this.threw(outcome.failure.cause);
    this.#recordAcquire(endNs, indexOf(outcome));
    this.#recordFailure(outcome, endNs);
    keyUsers?.ended(this.row.key, this.id);
    this.#stage = 'outside';
    this.freeNs = endNs;
    return endNs;
  }

  protected granted(outcome: Granted): number {
    const { tally, columns } = this.targets;
    const { row, measured } = this;
    const { roundMs, queued } = outcome;
    const endNs = this.clockNs();
    tally.count(at.tries, measured, outcome.tries);
    row.acquireNs = endNs - this.#startNs;
    this.#recordAcquire(endNs, outcomeIndex.succeeded);
    if (measured && roundMs !== null && queued !== true) recordNs(columns.histograms.acquire, roundMs * 1e6);
    if (isLate(outcome, endNs / 1e6)) row.flags |= rowFlags.lateGrant;
    if (outcome.isLocalHandoff === true) row.flags |= rowFlags.localHandoff;
    this.#recordEntry(outcome.grant, endNs);
    return endNs;
  }

  /** Records a request that ended with an error of the lock. Returns the current time, in ns. */
  threw(error: unknown): number {
    const { tally, keyUsers } = this.targets;
    const endNs = this.clockNs();
    const isBusy = this.#meansBusy(error);
    if (isBusy) {
      tally.count(at.busy, this.measured);
      tally.errorLog.thrown('acquire', error);
    } else this.#recordError(error);
    // Record the duration although the request failed, because the client has waited for the lock.
    this.#recordAcquire(endNs, isBusy ? outcomeIndex.gaveUp : outcomeIndex.failed);
    keyUsers?.ended(this.row.key, this.id);
    this.#stage = 'outside';
    this.freeNs = endNs;
    return endNs;
  }

  /** Counts the error of an attempt that lockbench retries. The table of errors has it already. */
  retried({ cause }: Failure): void {
    if (cause !== undefined && !this.#meansBusy(cause)) this.targets.tally.threw(cause);
    this.#attemptNs = this.clockNs();
  }

  /** Returns whether an error of the current attempt is the lock's way to say that its key is busy. */
  #meansBusy(error: unknown): boolean {
    const { keyUsers, hasLostServersSince } = this.targets;
    if (!keyUsers || !canMeanBusy(error) || hasLostServersSince?.(this.#attemptNs) === true) return false;
    return keyUsers.wasBusy(this.row.key, this.id, this.#attemptNs);
  }

  /**
   * Records that the client leaves its critical section. Returns the current time, in ns.
   * @param untilMs Time at which the lease ends or was lost.
   */
  leaves(grant: Lease, untilMs: number): number {
    const { row } = this;
    const leaveNs = this.clockNs();
    row.validUntilNs = this.#leaseEndNs = grant.validUntilMs * 1e6;
    this.targets.cells.leave(row.key, this.id);
    row.leaveNs = this.guarded ? Math.max(row.enterNs, Math.min(leaveNs, untilMs * 1e6)) : leaveNs;
    this.#leftNs = leaveNs;
    this.#stage = 'releasing';
    const { live } = this.targets.columns;
    live[liveIndex.holding] -= 1;
    live[liveIndex.releasing] += 1;
    return leaveNs;
  }

  /**
   * Sets the start time of the critical section. The time comes from a central clock that all machines share.
   * @param atNs Timestamp from the central clock.
   * @param sentNs Local time at which this client requested the timestamp.
   */
  entryConfirmed(atNs: number, sentNs: number, { validUntilMs }: Grant): void {
    const { row } = this;
    row.enterNs = this.openNs = atNs;
    this.#aheadNs = this.clockNs() < validUntilMs * 1e6 ? atNs - sentNs : -Infinity;
    row.flags |= rowFlags.leftLate;
  }

  leaveConfirmed(atNs: number, { validUntilMs }: Grant): void {
    const { row } = this;
    this.#leftNs = this.clockNs();
    const validUntilNs = validUntilMs * 1e6;
    if (this.#leftNs < validUntilNs) row.flags &= ~rowFlags.leftLate;
    row.validUntilNs = this.#aheadNs === -Infinity ? row.enterNs : Math.max(row.enterNs, validUntilNs + this.#aheadNs);
    row.leaveNs = this.guarded ? Math.min(atNs, row.validUntilNs) : atNs;
  }

  releaseEnded(kind: ReleaseKind): void {
    const { columns, writer } = this.targets;
    const { row } = this;
    if (kind !== 'released') row.flags |= kind === 'lost' ? rowFlags.releaseLost : rowFlags.releaseUnknown;
    this.freeNs = this.clockNs();
    this.targets.keyUsers?.released(row.key, this.id, kind === 'released' || kind === 'lost');
    columns.live[liveIndex.releasing] -= 1;
    row.releaseNs = this.freeNs - this.#leftNs;
    if (this.freeNs >= this.#leaseEndNs) row.flags |= rowFlags.releasedLate;
    if (this.measured) {
      recordNs(columns.histograms.release, row.releaseNs);
      recordNs(columns.cycles, row.acquireNs + row.releaseNs);
    }
    this.#stage = 'outside';
    writer.add(row);
    this.openNs = Infinity;
  }

  get isAcquiring(): boolean {
    return this.#stage === 'acquiring';
  }

  /**
   * Records the current operation as unfinished. Call this method before the process is killed, or if the strategy does
   * not answer.
   */
  abandon(): void {
    const { tally, writer, columns } = this.targets;
    const { row } = this;
    const endNs = this.clockNs();
    switch (this.#stage) {
      case 'outside':
        return;
      case 'acquiring':
        row.acquireNs = endNs - this.#startNs;
        this.#recordAcquire(endNs, outcomeIndex.open);
        this.#recordUnknown(endNs);
        return;
      case 'inside':
        columns.live[liveIndex.holding] -= 1;
        row.validUntilNs = this.#grant!.validUntilMs * 1e6;
        row.leaveNs = Math.max(row.enterNs, this.guarded ? Math.min(endNs, row.validUntilNs) : endNs);
        row.releaseNs = 0;
        row.flags |= rowFlags.open;
        if (this.confirmed) {
          // This critical section has no end time from the central clock. Do not use it as evidence of an overlap.
          row.flags |= rowFlags.leftLate;
          row.validUntilNs = row.enterNs;
        }
        writer.add(row);
        return;
      case 'releasing':
        columns.live[liveIndex.releasing] -= 1;
        row.releaseNs = Math.max(0, endNs - row.leaveNs);
        row.flags |= rowFlags.releaseUnknown;
        tally.count(at.releaseUnknown, this.measured);
        writer.add(row);
    }
  }

  #recordAcquire(endNs: number, outcome: OutcomeIndex): void {
    const { tally, waits, columns } = this.targets;
    const { call, hasGivenUp } = this.#request!;
    const counted = (this.outcome = hasGivenUp ? outcomeIndex.gaveUp : outcome);
    if (this.#pendingAt !== null) columns.live[this.#pendingAt] -= 1;
    tally.requests.add(call, this.#intendedNs, endNs, counted, this.measured);
    if (this.measured) tally.keys?.add(this.row.key, endNs - this.#intendedNs, counted);
    tally.waited(this.#intendedNs, endNs, counted);
    tally.acquireEnded(this.id, this.#intendedNs, this.#startNs, endNs, this.measured, this.open);
    tally.unserved.requestEnded(this.id, this.row.key, this.#startNs, endNs, outcome === outcomeIndex.succeeded);
    if (outcome !== outcomeIndex.succeeded) tally.notGranted(this.id, this.row.key, this.#startNs, endNs, outcome);
    waits.attempt(this.id, this.row.key, this.#startNs, endNs, outcome === outcomeIndex.succeeded);
  }

  #recordEntry(grant: Lease, enterNs: number): void {
    const { cells, tally } = this.targets;
    const { row } = this;
    row.enterNs = enterNs;
    this.#grant = grant;
    this.openNs = enterNs;
    this.#stage = 'inside';
    this.targets.columns.live[liveIndex.holding] += 1;
    cells.enter(row.key, this.id, grant.validUntilMs * 1e6);
    tally.granted(this.id, enterNs, this.measured);
  }

  #recordFailure(outcome: Exclude<AcquireOutcome, { kind: 'granted' }>, endNs: number): void {
    const { tally } = this.targets;
    if (outcome.kind === 'unknown') {
      tally.failed(outcome.failure.code);
      tally.errorLog.failed('acquire', outcome.failure);
      this.#recordUnknown(endNs);
    } else if (outcome.kind === 'cancelled') tally.count(at.cancelled, this.measured);
    else {
      tally.count(refusals[outcome.why], this.measured);
      if (outcome.why !== 'busy') tally.errorLog.failed('acquire', refusalErrors[outcome.why]);
    }
  }

  #recordError(error: unknown): void {
    const { tally, wasAnsweredSince } = this.targets;
    tally.error(tally.operationOf(this.#request!), error, at.errors, this.measured);
    if (this.measured && wasAnsweredSince?.(this.#startNs) === true) tally.lostToOther(this.#intendedNs);
  }

  #recordUnknown(endNs: number): void {
    const { row } = this;
    this.targets.tally.count(at.unknown, this.measured);
    row.enterNs = row.leaveNs = row.validUntilNs = endNs;
    row.releaseNs = 0;
    row.flags |= rowFlags.unknown;
    this.#stage = 'outside';
    this.targets.writer.add(row);
  }
}

function indexOf(outcome: Exclude<AcquireOutcome, { kind: 'granted' }>): OutcomeIndex {
  if (outcome.kind === 'cancelled') return outcomeIndex.open;
  return outcome.kind === 'refused' && outcome.why === 'busy' ? outcomeIndex.gaveUp : outcomeIndex.failed;
}

const refusals = { busy: at.busy, 'too-late': at.tooLate, unreachable: at.unreachable } as const;
export const refusalErrors = {
  'too-late': { code: 'tooLate', message: 'the lease expired before enough servers had replied' },
  unreachable: { code: tooFewServers, message: 'too few servers were available' },
};

/**
 * Returns whether the lease had already expired when the client got the lock. If possible, uses the time of the lock's
 * own expiry check (`decidedMs`).
 */
function isLate({ grant, decidedMs }: Granted, enterMs: number): boolean {
  if (decidedMs === undefined) return grant.validUntilMs <= enterMs;
  // No lock can prevent a pause of its thread after the check.
  const isTrusted = enterMs - decidedMs <= deliveryLimitMs || isBlockedSince(decidedMs);
  return grant.validUntilMs <= (isTrusted ? decidedMs : enterMs);
}
