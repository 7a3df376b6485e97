import type { Plan, ReleaseOutcome } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import { at } from '../record/counters.js';
import { FailureLog } from '../record/failure-log.js';
import { keyLogOf, type KeyLog } from '../record/key-log.js';
import { recordNs } from '../record/histogram.js';
import { controlIndex, liveIndex, windowIndex, type Control, type WorkerColumns } from '../record/shared.js';
import { outcomeIndex, RequestLog, slotMsOf, type OutcomeIndex } from '../record/request-log.js';
import { UnservedSpans } from '../record/unserved-spans.js';
import { ErrorLog } from './error-log.js';
import type { MissedRequest } from './protocol.js';

/** Result of a release. `error` means that the lock strategy threw an error. */
export type ReleaseKind = ReleaseOutcome['kind'] | 'error';

const unhandledTexts = {
  app: 'the app has an unhandled error, which would crash its process',
  command:
    'a command failed, and the library does not handle this error. This would crash your process, unless it listens for "unhandledRejection"',
  connection:
    'a connection broke, and the lock does not handle this error. This would crash your process. Listen for "error" on the pool and on each client',
};

export interface CallRequest {
  /** An index into the `names` of the mix. */
  readonly call: number;
  /** Becomes true if the call ends without a lock that it has asked for. */
  hasGivenUp: boolean;
}

export interface CallMix {
  readonly names: readonly string[];
  /** Chooses the call that the next `acquire` makes. */
  next(isMeasured: boolean): CallRequest;
}

const lockRequest: CallRequest = { call: 0, hasGivenUp: false };

/** A request from the warm-up counts as carried over if it waits for this share of the measurement. */
const carriedOverShare = 0.25;

interface EndedRequest {
  readonly intendedNs: number;
  readonly endNs: number;
  readonly outcome: OutcomeIndex;
}

export class Tally {
  readonly requests: RequestLog;
  readonly keys: KeyLog | null;
  readonly failures = new FailureLog();
  readonly missedRequests = new Map<number, MissedRequest>();
  readonly unserved: UnservedSpans;
  readonly errors: Record<string, number> = {};
  /** Sentences about problems that no row of the table of errors explains, by their kind. */
  readonly remarks = new Map<string, string>();
  /** For each time slot: requests that threw although enough servers replied to them without an error. */
  readonly lostToOthers: number[] = [];
  readonly #fromWarmup: EndedRequest[] = [];

  constructor(
    private readonly plan: Pick<
      Plan,
      'contenders' | 'operations' | 'machines' | 'durationMs' | 'faults' | 'waitMs' | 'keys' | 'keyChoice'
    >,
    private readonly columns: WorkerColumns,
    private readonly control: Control,
    private readonly mix: CallMix | null = null,
    private readonly isMeasured = true,
    readonly errorLog = new ErrorLog(''),
  ) {
    this.requests = new RequestLog(slotMsOf(plan), control.window, mix?.names);
    this.unserved = new UnservedSpans(control.window);
    this.keys = keyLogOf(plan);
  }

  nextRequest(measured: boolean): CallRequest {
    return this.mix === null ? lockRequest : this.mix.next(measured);
  }

  inWindow(ns: number): boolean {
    const { window } = this.control;
    return this.isMeasured && ns >= window[windowIndex.openNs] && ns < window[windowIndex.closeNs];
  }

  /**
   * Returns whether a request from the warm-up waited through the whole measurement. Only the `wait` histogram gets
   * these, so that a starved client shows. `collect.ts` separates them from the measured requests.
   */
  waitedThrough(intendedNs: number, endNs: number): boolean {
    const { window } = this.control;
    return intendedNs < window[windowIndex.openNs] && endNs >= window[windowIndex.closeNs];
  }

  isInWarmup(ns: number): boolean {
    return this.isMeasured && ns < this.control.window[windowIndex.openNs];
  }

  /** Adds the part of a request's wait that lies within the measurement, for the check against Little's law. */
  waited(intendedNs: number, endNs: number, outcome: OutcomeIndex): void {
    const { live } = this.columns;
    const openNs = this.control.window[windowIndex.openNs];
    const closeNs = this.control.window[windowIndex.closeNs];
    const insideNs = Math.min(endNs, closeNs) - Math.max(intendedNs, openNs);
    if (!this.isMeasured || !(insideNs > 0)) return;
    live[liveIndex.waitingNs] += insideNs;
    if (intendedNs >= openNs) {
      if (outcome === outcomeIndex.open) live[liveIndex.unfinishedWaitNs] += endNs - intendedNs;
      return;
    }
    const request = { intendedNs, endNs, outcome };
    // With `--operations`, the length of the measurement is known only after its last acquire.
    if (this.plan.operations === null) this.#countFromWarmup(request);
    else this.#fromWarmup.push(request);
  }

  /** Completes the counters. Call it when the measurement has ended. */
  finish(): void {
    for (const request of this.#fromWarmup.splice(0)) this.#countFromWarmup(request);
  }

  #countFromWarmup({ intendedNs, endNs, outcome }: EndedRequest): void {
    const { live } = this.columns;
    const openNs = this.control.window[windowIndex.openNs];
    const closeNs = this.control.window[windowIndex.closeNs];
    if (Math.min(endNs, closeNs) - openNs < carriedOverShare * (closeNs - openNs)) return;
    const wholeNs = Math.max(endNs - intendedNs, outcome === outcomeIndex.open ? this.plan.waitMs * 1e6 : 0);
    live[liveIndex.carriedOver] += 1;
    live[liveIndex.carriedOverNs] += wholeNs;
    live[liveIndex.longestCarriedOverNs] = Math.max(live[liveIndex.longestCarriedOverNs], wholeNs);
    if (endNs < closeNs || outcome === outcomeIndex.succeeded) return;
    live[liveIndex.unservedFromWarmup] += 1;
    if (outcome === outcomeIndex.open) live[liveIndex.unfinishedFromWarmup] += 1;
  }

  /** Counts an error, a refusal or a call that never returned. The first calls of a lock can fail while it connects. */
  setback(): void {
    if (nowNs() >= this.control.window[windowIndex.openNs]) this.columns.live[liveIndex.setbacks] += 1;
  }

  count(counter: number, measured: boolean, by = 1): void {
    this.columns.all[counter] += by;
    if (measured) this.columns.measured[counter] += by;
  }

  acquireEnded(
    contender: number,
    intendedNs: number,
    startNs: number,
    endNs: number,
    measured: boolean,
    open: boolean,
  ): void {
    const { histograms, requestsOf, waitNsOf } = this.columns;
    if (measured) {
      recordNs(histograms.service, endNs - startNs);
      recordNs(histograms.response, endNs - intendedNs);
      if (open) recordNs(histograms.sendDelay, startNs - intendedNs);
    }
    if (!measured && !this.waitedThrough(intendedNs, endNs)) return;
    recordNs(histograms.wait, endNs - intendedNs);
    const client = contender % this.plan.contenders;
    requestsOf[client] += 1;
    waitNsOf[client] += endNs - intendedNs;
  }

  granted(contender: number, enterNs: number, measured: boolean): void {
    const { plan, columns, control } = this;
    this.count(at.grants, measured);
    this.failures.granted((enterNs - control.window[windowIndex.openNs]) / 1e6);
    if (!this.inWindow(enterNs)) return;
    columns.live[liveIndex.grantsInWindow] += 1;
    columns.grantsOf[contender % plan.contenders] += 1;
    if (plan.operations !== null && Atomics.sub(control.words, controlIndex.grantsLeft, 1) === 1) {
      control.window[windowIndex.closeNs] = enterNs;
    }
  }

  notGranted(client: number, key: number, startNs: number, endNs: number, outcome: OutcomeIndex): void {
    const openNs = this.control.window[windowIndex.openNs];
    const closeNs = this.control.window[windowIndex.closeNs];
    if (endNs >= openNs && startNs < closeNs && !this.missedRequests.has(client)) {
      const hasFailed = outcome !== outcomeIndex.open && endNs < closeNs;
      this.missedRequests.set(client, { client, key, startNs, hasFailed });
    }
    this.failures.failed(key, (startNs - openNs) / 1e6, (endNs - openNs) / 1e6);
  }

  released(outcome: ReleaseOutcome, measured: boolean): ReleaseOutcome['kind'] {
    const { kind } = outcome;
    if (kind === 'unknown') {
      const { code, cause } = outcome.failure;
      if (cause !== undefined) this.error('release', cause, null, measured);
      else {
        this.failed(code);
        this.errorLog.failed('release', outcome.failure);
      }
    }
    this.count(kind === 'released' ? at.released : kind === 'lost' ? at.releaseLost : at.releaseUnknown, measured);
    return kind;
  }

  /** Records a scheduled operation that never started, because all clients were busy until the end of the run. */
  missed(intendedNs: number, key: number): void {
    for (const counters of [this.columns.all, this.columns.measured]) {
      counters[at.attempts] += 1;
      counters[at.cancelled] += 1;
    }
    this.requests.add(this.nextRequest(true).call, intendedNs, nowNs(), outcomeIndex.open, true);
    this.keys?.add(key, nowNs() - intendedNs, outcomeIndex.open);
    this.waited(intendedNs, nowNs(), outcomeIndex.open);
    const { wait, response, sendDelay } = this.columns.histograms;
    for (const histogram of [wait, response, sendDelay]) recordNs(histogram, nowNs() - intendedNs);
  }

  /** @param during The operation that threw, such as `acquire`. */
  error(during: string, error: unknown, counter: number | null, measured: boolean): void {
    if (counter !== null) this.count(counter, measured);
    this.threw(error);
    this.errorLog.thrown(during, error);
  }

  /** Counts a thrown error in the metric `errors`. */
  threw(error: unknown): void {
    this.failed(error instanceof Error ? error.name : 'Error');
  }

  /** Returns the name of a request's operation in the table of errors. */
  operationOf({ call }: CallRequest): string {
    return this.mix?.names[call] ?? 'acquire';
  }

  lostToOther(intendedNs: number): void {
    const slot = Math.floor((intendedNs - this.control.window[windowIndex.openNs]) / 1e6 / slotMsOf(this.plan));
    while (this.lostToOthers.length <= slot) this.lostToOthers.push(0);
    this.lostToOthers[slot] += 1;
  }

  notHandled(error: unknown, source: 'command' | 'connection' | 'app'): void {
    this.setback();
    this.errorLog.thrown(null, error, 'unhandled');
    this.remarks.set('not handled', unhandledTexts[source]);
  }

  /** Records clients that hang: their call to the lock has not returned within `afterMs` after the end of the run. */
  hung(contenders: number, afterMs: number): void {
    for (let i = 0; i < contenders; i += 1) this.failed('HUNG');
    const who = contenders === 1 ? 'a client' : `${contenders} clients`;
    const text = `${who} could not finish, because a lock operation had not returned ${afterMs / 1000} s after the end of the run`;
    this.remarks.set('HUNG', text);
  }

  failed(code: string): void {
    this.errors[code] = (this.errors[code] ?? 0) + 1;
  }
}
