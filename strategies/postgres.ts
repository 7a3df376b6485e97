/**
 * A session-level advisory lock of PostgreSQL. The lock belongs to a connection, so every holder and every waiter has
 * its own connection. There is no TTL: the lock ends when it is released or when its connection ends. Source:
 * PostgreSQL documentation, "Explicit Locking", section "Advisory Locks".
 */
import { CancelSource } from '../src/base/cancel.js';
import type {
  AcquireOutcome,
  AcquireRequest,
  Backlog,
  Cancel,
  Grant,
  LockSession,
  LockStrategy,
  ReleaseOutcome,
  BorrowedSession,
  SqlServer,
  StrategyEnv,
} from '../src/contract/index.js';
import { defaultTtlRules } from '../src/contract/strategy.js';
import { Lease } from './shared/lease.js';
import { acquireWithRetry, failedTry, type Try } from '../src/base/retry.js';

interface PostgresOptions {
  readonly timeout: number;
  readonly waiting: 'queue' | 'poll';
}

// PostgreSQL identifies advisory locks by a number, so the name of the lock is hashed. Two names with the same hash
// would share one lock, but this is very unlikely.
const tryLock = 'SELECT pg_try_advisory_lock(hashtextextended($1, 0))';
// Sets the time limit and then waits for the lock. The order is certain, because PostgreSQL evaluates columns from left
// to right.
const waitForLock = `SELECT set_config('lock_timeout', $2, false), pg_advisory_lock(hashtextextended($1, 0))`;
const unlock = 'SELECT pg_advisory_unlock(hashtextextended($1, 0))';
const unlockAll = 'SELECT pg_advisory_unlock_all()';
const lockNotAvailable = '55P03';
const busy = { kind: 'refused', why: 'busy' } as const;

interface Held {
  readonly loan: BorrowedSession;
  stopListening(): void;
}

class PostgresSession implements LockSession {
  readonly #held = new Map<Grant, Held>();
  readonly #pendingReleases = new Set<Promise<unknown>>();
  #peak = 0;

  constructor(
    private readonly server: SqlServer,
    private readonly env: StrategyEnv,
    private readonly options: PostgresOptions,
  ) {}

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    const deadlineMs = this.env.nowMs() + request.waitMs;
    return acquireWithRetry(this.env, request, () => this.#tryOnce(key, deadlineMs, request.cancel));
  }

  async #tryOnce(key: string, deadlineMs: number, cancel: Cancel): Promise<Try> {
    const startMs = this.env.nowMs();
    const loan = await this.#borrow(Math.max(deadlineMs - startMs, this.options.timeout), cancel);
    if (loan === null) return { kind: 'refused', why: 'unreachable' };
    const first = await this.#takeIfFree(loan, key, startMs);
    const waitMs = deadlineMs - this.env.nowMs();
    const isBusy = first.kind === 'refused' && first.why === 'busy';
    const waits = isBusy && this.options.waiting === 'queue' && waitMs > 0 && !cancel.cancelled;
    const outcome = waits ? await this.#waitInQueue(loan, key, startMs, waitMs, cancel) : first;
    if (outcome.kind === 'granted') return outcome;
    // After an error, this connection may hold the lock. Closing the connection releases the lock.
    if (outcome !== busy) loan.session.end();
    loan.giveBack();
    return outcome;
  }

  async #takeIfFree(loan: BorrowedSession, key: string, startMs: number): Promise<Try> {
    const { failure, rows } = await loan.session.query(tryLock, [key], this.options.timeout);
    if (failure !== null) return failedTry(failure);
    return rows[0][0] === true ? this.#granted(loan, key, startMs) : busy;
  }

  async #waitInQueue(
    loan: BorrowedSession,
    key: string,
    startMs: number,
    waitMs: number,
    cancel: Cancel,
  ): Promise<Try> {
    const { session } = loan;
    const stopListening = cancel.onCancel(() => session.interrupt());
    const limit = `${Math.ceil(waitMs)}ms`;
    const { failure } = await session.query(waitForLock, [key, limit], waitMs + this.options.timeout);
    stopListening();
    if (cancel.cancelled) {
      // Closes the connection. Otherwise, a cancel request that arrives late could cancel the next query on this
      // connection.
      session.end();
      return busy;
    }
    if (failure === null) return { ...this.#granted(loan, key, startMs), queued: true };
    if (failure.sqlState !== lockNotAvailable) return failedTry(failure);
    const freed = await session.query(unlockAll, [], this.options.timeout);
    if (freed.failure !== null) session.end();
    return busy;
  }

  #granted(loan: BorrowedSession, key: string, startMs: number): Extract<Try, { kind: 'granted' }> {
    const lease = new Lease(key, this.env.token(), Infinity, startMs);
    const stopListening = loan.session.onLost(() => {
      lease.shorten(this.env.nowMs());
      lease.lose();
    });
    this.#held.set(lease, { loan, stopListening });
    return { kind: 'granted', grant: lease, decidedMs: this.env.nowMs() };
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    const held = this.#held.get(grant);
    if (held === undefined) return { kind: 'lost' };
    this.#held.delete(grant);
    const { loan, stopListening } = held;
    stopListening();
    if (loan.session.lost) {
      loan.giveBack();
      return { kind: 'lost' };
    }
    const releasing = loan.session.query(unlock, [grant.key], this.options.timeout);
    this.#pendingReleases.add(releasing);
    this.#peak = Math.max(this.#peak, this.#pendingReleases.size);
    const { failure, rows } = await releasing;
    this.#pendingReleases.delete(releasing);
    // If the release fails, closes the connection. PostgreSQL then releases the lock.
    if (failure !== null) loan.session.end();
    loan.giveBack();
    if (failure !== null) return { kind: 'unknown', failure };
    return { kind: rows[0][0] === true ? 'released' : 'lost' };
  }

  /** Returns a connection, or null if no connection is available in time. */
  async #borrow(limitMs: number, cancel: Cancel): Promise<BorrowedSession | null> {
    const giveUp = new CancelSource();
    const stopListening = cancel.onCancel(() => giveUp.cancel());
    const stopTimer = this.env.after(limitMs, () => giveUp.cancel());
    try {
      return await this.server.borrow(giveUp);
    } catch {
      return null;
    } finally {
      stopListening();
      stopTimer();
    }
  }

  async quiesce(): Promise<void> {
    while (this.#pendingReleases.size > 0) await Promise.all(this.#pendingReleases);
  }

  backlog = (): Backlog => ({ pending: this.#pendingReleases.size, peak: this.#peak, dropped: 0 });

  close(): Promise<void> {
    for (const { loan } of this.#held.values()) loan.session.end();
    this.#held.clear();
    return Promise.resolve();
  }
}

export default {
  name: 'postgres',
  help: "advisory lock on one PostgreSQL server: it has no TTL, and is released when the holder's connection closes",
  backend: 'postgres',
  topology: 'single',
  topologies: ['replicated'],
  options: {
    timeout: {
      kind: 'duration',
      default: 500,
      minMs: 1,
      maxMs: 60_000,
      roundTrips: 4,
      help: 'timeout of each SQL query. The time spent waiting for the lock does not count',
    },
    waiting: {
      kind: 'choice',
      default: 'queue',
      choices: ['queue', 'poll'],
      help: 'how clients wait for the lock. "queue": in a queue on the server; "poll": by retrying',
    },
  },
  guarantees: () => ({
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: 0,
      toleratesLoss: 0,
      lease: 'session',
      volatile: true,
    },
    ttl: defaultTtlRules,
  }),
  open: (server, env, options) => Promise.resolve(new PostgresSession(server, env, options)),
} satisfies LockStrategy<'postgres', PostgresOptions>;
