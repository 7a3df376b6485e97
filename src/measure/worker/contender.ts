/**
 * A contender is a client that asks for the lock again and again. Its loop awaits the lock's calls itself,
 * because each additional promise would slow down the measured operations.
 */
import { InvalidStrategy } from '../../user-code/invalid-strategy.js';
import {
  rowFlags,
  type AcquireOutcome,
  type AcquireRequest,
  type FailedAttempt,
  type Grant,
  type ReleaseOutcome,
  type Resource,
  type SectionContext,
  type Arrivals,
} from '../../contract/index.js';
import { nowMs, nowNs, after, yieldTurn, sleep } from '../../base/clock.js';
import { keepAlive } from '../../base/keep-alive.js';
import type { Row } from '../record/chunks.js';
import { at } from '../record/counters.js';
import { recordNs } from '../record/histogram.js';
import { liveIndex, windowIndex } from '../record/shared.js';
import { LeaseGuard } from './guard.js';
import { fitOf, type JobFit } from './job-fit.js';
import type { ClientState } from './activity-watch.js';
import { ContenderLog, refusalErrors } from './contender-log.js';
import type { ContenderResource, RecordedRequest, WorkerContext } from './worker-context.js';
import type { ReleaseKind } from './tally.js';
import { nextTurn } from '../../base/event-loop-turn.js';
import { isTimerLate } from './watch.js';
import { BatchedLog } from './batched-log.js';
import type { FollowedRequest } from './follow/followed-request.js';

interface Schedule {
  readonly arrivals: Arrivals;
  /** True for open-loop load: operations follow a fixed schedule, even if the lock cannot keep up. */
  readonly open: boolean;
  /** Waits until a time on the monotonic clock, in ms. Resolves earlier if the run ends or the schedule changes. */
  until(ms: number): Promise<void | 'recalled'>;
  /** Only for `--load FILE`: returns the request that starts at a time, or null for an empty slot. */
  readonly recordedAt?: ((ms: number) => RecordedRequest | null) | undefined;
}

interface Section extends Holding {
  readonly guard: LeaseGuard;
  readonly fit: JobFit;
  /**
   * Stops extending the lease, and returns whether the lease was extended at least once. Null in runs without
   * extensions.
   */
  readonly stopExtending: (() => Promise<boolean>) | null;
}

const always = (): boolean => true;
const never = (): boolean => false;

export class Contender {
  readonly #log: ContenderLog;
  readonly #resource: ContenderResource;
  readonly #visit: Omit<SectionContext, 'holdMs'> & { holdMs: number };
  readonly #request: AcquireRequest;
  /** Undefined if the round has no `activity`. */
  readonly #state: ClientState | undefined;
  /** Undefined if the round has no `follower`. */
  #followed: FollowedRequest | undefined;
  #grants = 0;
  /** The earliest time at which the current lease can have begun. */
  #leaseSinceMs = 0;
  /** True if the previous request did not acquire the lock. */
  #wasRefused = false;
  /** True once the benchmark has stopped recording this client. A pending acquire or release can still return later. */
  #isAbandoned = false;

  constructor(
    private readonly context: WorkerContext,
    private readonly id: number,
    private readonly schedule: Schedule,
    private readonly nextKey: () => number,
  ) {
    const isGuarded = context.plan.holder !== 'naive';
    // With `--operations`, each grant must be counted at once, because the last one ends the round.
    this.#log =
      !context.hasJobs && context.plan.operations === null
        ? new BatchedLog(context, id, isGuarded)
        : new ContenderLog(context, id, schedule.open, isGuarded, context.resource.visit !== null);
    this.#resource = context.resource.use(id);
    const { holdMs, warmupMs } = context.plan;
    this.#state = context.activity?.addClient(id);
    const onRetry = (): void => {
      this.#enters('acquiring');
      if (context.triggers.active) this.#sent(true);
    };
    const onFailedAttempt = (attempt: FailedAttempt): void => {
      this.#followed?.pauses(failureOf(attempt)?.error);
      if (this.#isAbandoned) return;
      this.#failed(attempt, true);
      if (attempt.kind === 'unknown' && context.keyUsers !== null) this.#log.retried(attempt.failure);
    };
    const onPauseEnded = (): void => this.#followed?.resumes();
    this.#request = { ...context.request, onRetry, onFailedAttempt, onPauseEnded };
    this.#visit = { holdMs, nowMs, startMs: context.control.window[windowIndex.openNs] / 1e6 - warmupMs };
  }

  /** Time at which the client got its current lock, in ns. Infinity if the client holds no lock. */
  get openNs(): number {
    return this.#log.openNs;
  }

  run(): Promise<void> {
    return this.#loop().finally(() => {
      this.#log.catchUp();
      this.#endRequest(null);
    });
  }

  async #loop(): Promise<void> {
    const { context, schedule } = this;
    const { ending, hasJobs } = context;
    const log = this.#log;
    while (!ending.cancelled) {
      const freeMs = log.freeNs / 1e6;
      const intendedMs = this.#nextStartMs(freeMs);
      const recorded = schedule.recordedAt?.(intendedMs);
      const key = this.#chooseJob(recorded);
      if (intendedMs > freeMs && (await schedule.until(intendedMs)) === 'recalled') continue;
      context.columns.live[liveIndex.lastIntendedNs] = intendedMs * 1e6;
      if (recorded === null) continue;
      if (ending.cancelled) return this.#recordMissed(intendedMs * 1e6, key);
      let outcome: AcquireOutcome | null = null;
      try {
        outcome = await this.#acquire(intendedMs * 1e6, key);
      } catch (error) {
        this.#acquireThrew(error);
      }
      if (this.#isAbandoned) return this.#giveBackLate(outcome);
      const enterNs = outcome === null ? 0 : this.#handleOutcome(outcome);
      if (outcome?.kind !== 'granted') {
        // Let other tasks run first, or a strategy that always fails immediately would block the event loop.
        await yieldTurn();
        if (this.#isAbandoned) return;
        continue;
      }
      const { grant } = outcome;
      if (!hasJobs) log.leaves(grant, Infinity);
      else if (!(await this.#work(this.#enter(grant, enterNs)))) return this.#giveBack(grant);
      try {
        this.#released(grant, await this.#release(grant));
      } catch (error) {
        this.#releaseThrew(grant, error);
      }
      if (this.#isAbandoned) return;
      if (this.#mustYield()) await nextTurn();
    }
  }

  #nextStartMs(freeMs: number): number {
    return this.context.triggers.active && this.#skipsThinkTime() ? freeMs : this.schedule.arrivals.nextMs(freeMs);
  }

  /** A job lets other tasks run. Without one, a lock that needs no server would block the event loop. */
  #mustYield(): boolean {
    return !this.context.hasJobs && isTimerLate(this.#log.freeNs / 1e6);
  }

  #acquireThrew(error: unknown): void {
    const { tally, triggers, activity } = this.context;
    if (this.#isAbandoned) return;
    if (error instanceof InvalidStrategy) throw error;
    this.#log.threw(error);
    this.#endRequest({ error });
    tally.setback();
    if (this.#state) activity?.failed(this.#state, { error }, false);
    if (triggers.active) triggers.ended('acquire', this.id, 'error');
  }

  #released(grant: Grant, outcome: ReleaseOutcome): void {
    if (this.#isAbandoned) return;
    this.#recordRelease(grant, this.context.tally.released(outcome, this.#log.measured));
    this.#endRequest(outcome.kind === 'unknown' ? failureOf(outcome) : null);
  }

  #releaseThrew(grant: Grant, error: unknown): void {
    if (this.#isAbandoned) return;
    if (error instanceof InvalidStrategy) throw error;
    this.context.tally.error('release', error, at.releaseErrors, this.#log.measured);
    this.#recordRelease(grant, 'error');
    this.#endRequest({ error });
  }

  #release(grant: Grant): Promise<ReleaseOutcome> {
    const { session, follower } = this.context;
    this.#enters('releasing');
    if (follower === undefined || this.#followed === undefined) return session.release(grant);
    this.#followed.releases();
    return follower.run(this.#followed, () => session.release(grant));
  }

  #endRequest(failure: FollowedRequest['failure']): void {
    if (this.#followed === undefined) return;
    const { measured, outcome } = this.#log;
    this.#followed.failure = failure;
    this.context.follower?.ended(this.#followed, measured && !this.#isAbandoned ? outcome : null);
    this.#followed = undefined;
  }

  async #giveBackLate(outcome: AcquireOutcome | null): Promise<void> {
    if (outcome?.kind === 'granted') await this.#giveBack(outcome.grant);
  }

  /** Sets the length of the next job, and returns its key. */
  #chooseJob(recorded: RecordedRequest | null | undefined): number {
    const key = recorded?.key ?? this.nextKey();
    const jobMs = recorded?.jobMs ?? this.context.nextJobMs?.();
    if (jobMs !== undefined) this.#visit.holdMs = jobMs;
    return key;
  }

  /**
   * Returns true if this client should ask again at once, because a fault is waiting for a client to acquire a free
   * key. With long jobs, a key is free only for a moment after its release.
   */
  #skipsThinkTime(): boolean {
    return !this.schedule.open && this.#grants > 0 && !this.#wasRefused && this.context.triggers.waitsForFreeKey;
  }

  /** Runs the job. Returns false if the benchmark has stopped recording this client in the meantime. */
  async #work(section: Section): Promise<boolean> {
    const { context } = this;
    const { workload, tally, expectedUpdates, triggers, cancel } = context;
    const { ttlMs, lateEvery } = context.plan;
    const { visit } = context.resource;
    const log = this.#log;
    const pause = triggers.active ? triggers.granted(section, section.guard) : null;
    if (pause !== null) await pause;
    if (visit !== null) {
      const sentNs = nowNs();
      log.entryConfirmed(await visit(), sentNs, section.grant);
    }
    const releasesLate = lateEvery !== null && (this.#grants + this.id) % lateEvery === 0;
    // If the lock never expires, `validUntilMs` is Infinity. Use the normal duration of a lease instead.
    const endMs = releasesLate ? Math.min(section.grant.validUntilMs, nowMs() + ttlMs) : 0;
    if (releasesLate) section.guard.keepUntil(endMs);
    try {
      const updates = await workload.section(this.#resourceFor(section), section.guard, this.#visit);
      // Do not write `expectedUpdates[key] += await ...`. That would read the count before the `await`, and lose the
      // updates that other clients make in the meantime.
      expectedUpdates[section.key] += updates;
    } catch (error) {
      tally.error('job', error, null, log.measured);
    }
    if (section.stopExtending !== null && (await section.stopExtending())) log.row.flags |= rowFlags.extended;
    if (this.#isAbandoned) return false;
    this.#leave(section);
    if (visit !== null) log.leaveConfirmed(await visit(), section.grant);
    if (releasesLate) await sleep(endMs + ttlMs / 2 - nowMs(), cancel);
    return true;
  }

  get isWaiting(): boolean {
    return this.#log.isAcquiring;
  }

  /** Records the current operation as unfinished. Nothing is recorded after this call. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#log.abandon();
  }

  /** Records the pending acquire as cancelled, although the call is still running. Nothing is recorded afterwards. */
  giveUp(): void {
    this.#isAbandoned = true;
    this.#log.answered({ kind: 'cancelled', tries: 1 });
  }

  /**
   * Releases a lock after the benchmark has stopped recording this client. Without this, a lock with automatic renewal
   * would be held forever.
   */
  async #giveBack(grant: Grant): Promise<void> {
    try {
      await this.context.session.release(grant);
    } catch {
      // Ignore the error, because the recording for this client has already ended.
    }
  }

  #acquire(intendedNs: number, key: number): Promise<AcquireOutcome> {
    const { session, nameOf, triggers, follower } = this.context;
    if (this.#state) this.#state.key = key;
    this.#enters('acquiring');
    this.#log.begins(key, intendedNs);
    this.#followed = follower?.begin(key);
    const outcome =
      follower === undefined || this.#followed === undefined
        ? session.acquire(nameOf(key), this.#request)
        : follower.run(this.#followed, () => session.acquire(nameOf(key), this.#request));
    if (triggers.active) this.#sent(false);
    return outcome;
  }

  #enters(stage: ClientState['stage']): void {
    if (this.#state) this.context.activity?.enters(this.#state, stage);
  }

  #failed(attempt: FailedAttempt, willRetry: boolean): void {
    this.context.tally.setback();
    if (this.#state) this.context.activity?.failed(this.#state, failureOf(attempt), willRetry);
  }

  #sent(isRetry: boolean): void {
    const { triggers, cells } = this.context;
    const { key } = this.#log.row;
    const attempt = { isRetry, isHeld: cells.isHeld(key), wasRefused: isRetry || this.#wasRefused };
    triggers.sent('acquire-sent', { contender: this.id, key, grant: null, attempt });
  }

  /** Returns the current time, in ns. */
  #handleOutcome(outcome: AcquireOutcome): number {
    const { triggers } = this.context;
    if (triggers.active) triggers.ended('acquire', this.id, outcome.kind === 'refused' ? outcome.why : outcome.kind);
    const endNs = this.#log.answered(outcome);
    if (outcome.kind === 'granted') this.#enters('holding');
    else if (outcome.kind === 'cancelled') this.#enters('idle');
    else this.#failed(outcome, false);
    if (outcome.kind !== 'granted') this.#endRequest(outcome.kind === 'cancelled' ? null : failureOf(outcome));
    else if (this.#followed !== undefined) this.context.follower?.granted(this.#followed);
    this.#wasRefused = outcome.kind !== 'granted';
    return endNs;
  }

  #enter(grant: Grant, enterNs: number): Section {
    const { plan, recorder, cancel, renewedMs, cells } = this.context;
    const { row, measured } = this.#log;
    const { key } = row;
    if (recorder !== null) recorder.step(enterNs, String(key), grant.token, 'granted');
    const holding: Holding = { contender: this.id, key, grant, measured, row };
    const stopExtending = plan.extendEveryMs === null ? null : keepExtending(this.context, holding, plan.extendEveryMs);
    // A stall that ended more than one TTL before the grant cannot have shortened the lease.
    this.#leaseSinceMs = enterNs / 1e6 - Math.min(row.acquireNs / 1e6, plan.ttlMs);
    const fit = fitOf(this.#visit.holdMs, grant.validUntilMs - enterNs / 1e6, renewedMs, plan);
    const endLease = (untilMs: number): void => cells.moveLeaseEnd(key, this.id, untilMs * 1e6);
    const guard = new LeaseGuard(grant, this.#stopRuleOf(fit), stopExtending !== null, cancel, endLease);
    this.#log.guarded = guard.isGuarded();
    return { contender: this.id, key, grant, measured, row, guard, fit, stopExtending };
  }

  /** Returns a function that says whether the current job must stop when its lease ends. */
  #stopRuleOf(fit: JobFit): () => boolean {
    const { holder } = this.context.plan;
    if (holder !== 'auto') return holder === 'guarded' ? always : never;
    if (fit === 'depends on the lock') return () => this.context.mayHaveStalledSince(this.#leaseSinceMs);
    return fit === 'fits' ? always : never;
  }

  #wasTooLong({ fit, guard }: Section): boolean {
    if (fit === 'fits') return false;
    const hasOutlasted = nowMs() >= guard.untilMs;
    if (fit === 'too long') return hasOutlasted || this.context.cancel.cancelled;
    return hasOutlasted && !this.context.mayHaveStalledSince(this.#leaseSinceMs);
  }

  #resourceFor(section: Section): Resource {
    const { triggers } = this.context;
    const resource = this.#resource.section(section.key, this.#grants, section.grant.fence);
    this.#grants += 1;
    return triggers.active ? triggers.watch(resource, section) : resource;
  }

  #leave(section: Section): void {
    const { guard, grant, key, row } = section;
    const { recorder } = this.context;
    guard.close();
    this.#log.guarded = guard.isGuarded();
    if (this.#wasTooLong(section)) row.flags |= rowFlags.tooLong;
    if (guard.lostMs !== Infinity) row.flags |= rowFlags.lossTold;
    if (grant.isAssumed === true && this.#visit.holdMs < this.context.plan.ttlMs) row.flags |= rowFlags.assumedLease;
    if (grant.isRenewalAssumed === true) row.flags |= rowFlags.assumedRenewal;
    const leaveNs = this.#log.leaves(grant, guard.untilMs);
    if (recorder !== null) recorder.step(leaveNs, String(key), grant.token, 'leaves');
  }

  #recordRelease(grant: Grant, kind: ReleaseKind): void {
    const { triggers, recorder, tally } = this.context;
    if (kind !== 'released') tally.setback();
    if (recorder !== null) recorder.step(nowNs(), String(this.#log.row.key), grant.token, releaseWords[kind]);
    if (triggers.active) triggers.ended('grant', this.id, kind);
    this.#log.releaseEnded(kind);
    this.#enters('idle');
  }

  #recordMissed(intendedNs: number, key: number): void {
    const { tally } = this.context;
    if (this.schedule.open && nowNs() > intendedNs && tally.inWindow(intendedNs)) tally.missed(intendedNs, key);
  }
}

/** Returns the error of an attempt, or null if the lock was busy. */
function failureOf(attempt: FailedAttempt): { readonly error: unknown } | null {
  if (attempt.kind === 'unknown') return { error: attempt.failure.cause ?? attempt.failure.message };
  return attempt.why === 'busy' ? null : { error: refusalErrors[attempt.why].message };
}

const releaseWords: Readonly<Record<ReleaseKind, string>> = {
  released: 'released',
  lost: 'release: lost',
  unknown: 'release: unknown',
  error: 'release: error',
};

interface Holding {
  readonly contender: number;
  readonly key: number;
  readonly grant: Grant;
  readonly measured: boolean;
  readonly row: Row;
}

function keepExtending(context: WorkerContext, holding: Holding, everyMs: number): () => Promise<boolean> {
  const { session, plan, cells, columns, tally, triggers, recorder, maxExtensions } = context;
  const { contender, key, grant, measured, row } = holding;
  const { ttlMs } = plan;
  return keepAlive(
    session,
    grant,
    { ttlMs, everyMs, maxExtensions },
    { nowMs, after },
    {
      onSent: () => {
        if (triggers.active) triggers.sent('extend-sent', holding);
      },
      onExtendResult: (outcome, tookMs) => {
        if (measured) recordNs(columns.histograms.extend, tookMs * 1e6);
        tally.count(outcome?.kind === 'extended' ? at.extended : at.extendFailed, measured);
        if (outcome?.kind === 'extended') cells.moveLeaseEnd(key, contender, outcome.validUntilMs * 1e6);
        if (outcome?.kind === 'lost') {
          row.flags |= rowFlags.lost;
          tally.errorLog.failed('extend', lostLease);
        }
        recorder?.step(nowNs(), String(key), grant.token, extensionWords[outcome?.kind ?? 'error']);
      },
      onLeaseExpired: () => {
        row.flags |= rowFlags.lost;
        recorder?.step(nowNs(), String(key), grant.token, 'lease over');
      },
      onError: (error) => tally.error('extend', error, null, measured),
    },
  );
}

const lostLease = { code: 'lost', message: 'the lease was not renewed, because the lock reported it as lost' };

const extensionWords = {
  extended: 'extended',
  lost: 'extension: lost',
  unknown: 'extension: unknown',
  refused: 'extension: refused',
  error: 'extension: error',
} as const;
