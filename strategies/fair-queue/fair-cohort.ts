/**
 * Passes a lock directly to the next waiter if both clients are in the same process. No server is asked, which saves
 * time. This is safe, because the next waiter only uses the rest of the current lease. Source: Dice, Marathe and
 * Shavit, "Lock Cohorting: A General Technique for Designing NUMA Locks".
 */
import type { Command, StrategyEnv } from '../../src/contract/index.js';
import { handOverCommand, leaveQueueCommand } from './fair-scripts.js';
import type { LocalQueue } from './local-queue.js';
import type { Waiter } from './fair-waiter.js';
import { Lease } from '../shared/lease.js';
import type { OnAnswer, Release } from '../shared/releases.js';

/** The lock is passed directly to the next waiter only if at least 90 % of a full lease is left. */
const minLeaseShare = 0.9;
/**
 * Handovers of the lock within one process are reported to the servers in batches if each client holds the lock for
 * less than this time.
 */
const shortHoldMs = 1;
const maxReportedTogether = 16;
const reportDelayMs = 1;
/**
 * At most this many clients of one process get the lock in a row by direct handover. Then the lock is released on the
 * servers, and the servers choose the next holder.
 */
const maxHoldersInRow = 16;

export class FairLease extends Lease {
  constructor(
    validUntilMs: number,
    readonly waiter: Waiter,
    readonly grantedMs: number,
    readonly cohort: Cohort,
  ) {
    super(waiter.spec.key, waiter.spec.token, validUntilMs, waiter.startMs);
  }

  /**
   * Returns a lease for the next waiter. Returns null if the next waiter is in another process, or if the current lease
   * ends too soon.
   */
  successor(line: LocalQueue | undefined, nowMs: number): FairLease | null {
    if (line === undefined || this.cohort.isFull || this.isOver(nowMs)) return null;
    const next = line.behind(this.waiter);
    if (next === null) return null;
    const wholeMs = next.spec.ttlMs - next.spec.driftMs;
    const validUntilMs = Math.min(this.validUntilMs, nowMs + wholeMs);
    if (validUntilMs - nowMs < minLeaseShare * wholeMs) return null;
    this.waiter.placeStates.forEach(({ state }, server) => {
      if (state === 'holds') next.inherits(server);
    });
    return new FairLease(validUntilMs, next, nowMs, this.cohort);
  }
}

export class Cohort {
  #holder: FairLease | null = null;
  #holderCount = 0;
  #startedMs = Infinity;
  /**
   * Owner tokens of the previous holders, as last sent to the servers. They are sent once more with the next command,
   * in case the first command was lost.
   */
  #previousTokens: readonly string[] = [];
  #tokens: string[] = [];
  #places: string[] = [];
  #answers: OnAnswer[] = [];
  #stopTimer = (): void => {};

  constructor(
    private readonly env: StrategyEnv,
    private readonly send: (release: Release, onAnswer: OnAnswer) => void,
    private readonly unreported: Set<Cohort>,
  ) {}

  has(lease: FairLease): boolean {
    return this.#holder === lease;
  }

  get isFull(): boolean {
    return this.#holderCount >= maxHoldersInRow;
  }

  admit(lease: FairLease): void {
    this.#holder = lease;
    this.#holderCount += 1;
    this.#startedMs = Math.min(this.#startedMs, lease.startedMs);
  }

  /** Passes the lock to `successor`. If there is no successor, releases the lock on the servers. */
  giveBack(lease: FairLease, successor: FairLease | null, onAnswer: OnAnswer): void {
    this.#holder = null;
    this.#tokens.push(lease.token);
    this.#places.push(...this.#placesOf(lease));
    this.#answers.push(onAnswer);
    if (successor === null) return this.#report(leaveQueueCommand(lease.key, this.#allTokens(), this.#places));
    this.admit(successor);
    if (successor.grantedMs - lease.grantedMs >= shortHoldMs || this.#tokens.length >= maxReportedTogether) this.tell();
    else if (this.#tokens.length === 1) {
      this.unreported.add(this);
      this.#stopTimer = this.env.after(reportDelayMs, () => this.tell());
    }
  }

  tell(): void {
    if (this.#holder === null || this.#tokens.length === 0) return;
    const { key, token, waiter } = this.#holder;
    const successor = { token, ttlMs: waiter.spec.ttlMs, place: waiter.places().at(-1)! };
    this.#report(handOverCommand(key, this.#allTokens(), successor, this.#places));
  }

  #report(command: Command): void {
    const answers = this.#answers;
    this.#stopTimer();
    this.unreported.delete(this);
    this.#previousTokens = this.#tokens;
    this.#tokens = [];
    this.#places = [];
    this.#answers = [];
    this.send({ command, sinceMs: this.#startedMs, untilMs: Infinity }, (reply) => {
      for (const answer of answers) answer(reply);
    });
  }

  #allTokens(): readonly string[] {
    return [...this.#previousTokens, ...this.#tokens];
  }

  /** Returns the queue entries to delete on the servers when this holder releases the lock. */
  #placesOf({ waiter }: FairLease): readonly string[] {
    const isFirstHolder = this.#previousTokens.length === 0 && this.#tokens.length === 1;
    const isRemoved = isFirstHolder && waiter.placeStates.every(({ state, place }) => state === 'holds' && place === 1);
    return isRemoved ? [] : waiter.places();
  }
}
