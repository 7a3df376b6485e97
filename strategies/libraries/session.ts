/**
 * Connects lock libraries from npm to lockbench. Adds no retries, timeouts or cleanup, so that the results show how the
 * library itself behaves.
 */
import {
  type AcquireOutcome,
  type AcquireRequest,
  type Backlog,
  type ExtendOutcome,
  type Failure,
  type Grant,
  type LibraryServers,
  type LockSession,
  type RefusedWhy,
  type ReleaseOutcome,
  type StrategyEnv,
} from '../../src/contract/index.js';
import { Lease, letGo } from '../shared/lease.js';
import { RunningCalls } from '../shared/running-calls.js';

export type LibraryResult<L> =
  LibraryGrant<L> | { readonly kind: 'lost'; readonly tries: number; readonly why?: RefusedWhy };

export interface LibraryGrant<L> {
  readonly kind: 'won';
  readonly lock: L;
  readonly token: string;
  readonly validUntilMs: number;
  readonly tries: number;
  /** Duration of the attempt that got the lock, in ms. Null if unknown. */
  readonly roundMs: number | null;
  readonly fence?: bigint;
  /** Registers a function that is called when the lock is lost. Missing if the library does not report lost locks. */
  onLost?(listener: () => void): void;
  /**
   * Registers a function that gets the new end of the lease each time the library extends it. Missing if the library
   * does not extend leases by itself.
   */
  onExtended?(listener: (validUntilMs: number) => void): void;
}

export interface LibraryRequest extends AcquireRequest {
  readonly startMs: number;
}

/**
 * Adapter for one third-party lock library. Errors of the library, such as "lock is busy", become return values. Errors
 * of the Redis client are thrown.
 */
export interface LibraryAdapter<L> {
  /** If at least this number of servers fails, no client can get a lock. */
  readonly failuresThatBlock: number;
  acquire(key: string, asked: LibraryRequest): Promise<LibraryResult<L>>;
  /**
   * Releases the lock. Results other than "released":
   * - "failed": the library reported an error, but no reason.
   * - "unknown": the servers have probably not answered.
   * - "not-reported": the library does not say whether the lock was still held.
   */
  release(lock: L): Promise<'released' | 'failed' | 'unknown' | 'not-reported'>;
  /** Returns the new end of the lease, or null if the extension failed. Missing if the library cannot extend locks. */
  extend?(held: LibraryLease<L>, ttlMs: number): Promise<number | null | 'refused'>;
  /** Cleans up the adapter. Called before lockbench closes the Redis clients. */
  close?(): Promise<void>;
}

export class LibraryLease<L> extends Lease {
  /** Lock object of the library. Can change, because some libraries return a new object for each extension. */
  lock: L;

  constructor(
    key: string,
    { token, validUntilMs, lock, fence }: LibraryGrant<L>,
    { startMs, ttlMs }: Pick<LibraryRequest, 'startMs' | 'ttlMs'>,
  ) {
    super(key, token, validUntilMs, startMs, fence);
    this.lock = lock;
    this.ttlMs = ttlMs;
  }

  readonly ttlMs: number;
}

const unanswered: Failure = {
  code: 'TIMEOUT',
  fate: 'maybe-executed',
  message: 'the library may not have released the lock, because some servers did not reply, or refused',
};

export class LibrarySession<L> implements LockSession {
  readonly extend?: (grant: Grant, ttlMs: number) => Promise<ExtendOutcome>;
  readonly #calls = new RunningCalls();

  constructor(
    private readonly servers: LibraryServers,
    private readonly env: StrategyEnv,
    private readonly peer: LibraryAdapter<L>,
  ) {
    if (peer.extend !== undefined) this.extend = (grant, ttlMs) => this.#extend(grant as LibraryLease<L>, ttlMs);
  }

  async acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    const { servers, env, peer } = this;
    if (request.cancel.cancelled) return { kind: 'cancelled', tries: 0 };
    const startMs = env.nowMs();
    const failedBefore = servers.failedCommands();
    let result: LibraryResult<L>;
    this.#calls.begins();
    try {
      result = await peer.acquire(key, { ...request, startMs });
    } catch (error) {
      if (request.cancel.cancelled) return { kind: 'cancelled', tries: 1 };
      const failure = servers.failureOf(error);
      if (failure === null) throw error;
      if (failure.fate === 'maybe-executed') return { kind: 'unknown', failure, tries: 1 };
      env.onFailure?.('acquire', failure);
      return { kind: 'refused', why: 'unreachable', tries: 1 };
    } finally {
      this.#calls.ended();
    }
    if (result.kind === 'lost') {
      if (request.cancel.cancelled) return { kind: 'cancelled', tries: result.tries };
      const why = result.why ?? (this.#failedSince(failedBefore) >= peer.failuresThatBlock ? 'unreachable' : 'busy');
      return { kind: 'refused', why, tries: result.tries };
    }
    const decidedMs = env.nowMs();
    const grant = new LibraryLease(key, result, { startMs, ttlMs: request.ttlMs });
    result.onLost?.(() => grant.lose());
    result.onExtended?.((validUntilMs) => (grant.validUntilMs = validUntilMs));
    return { kind: 'granted', grant, tries: result.tries, roundMs: result.roundMs, decidedMs };
  }

  /**
   * Counts the servers that have had a failed command since the snapshot `before`.
   * Needed because the libraries do not distinguish an unreachable server from a busy lock.
   */
  #failedSince(before: readonly number[]): number {
    return this.servers.failedCommands().filter((failed, node) => failed > (before[node] ?? 0)).length;
  }

  /** Returns a function that tells whether a command may have failed since this call. */
  #watchFailures(): () => boolean {
    const failed = this.servers.failedCommands();
    const scripts = this.servers.misplacedScripts?.();
    return () => this.#failedSince(failed) > 0 || this.servers.misplacedScripts?.() !== scripts;
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    const lease = grant as LibraryLease<L>;
    const isOver = lease.hasEnded(this.env.nowMs());
    letGo(grant);
    const hasFailed = this.#watchFailures();
    this.#calls.begins();
    try {
      const result = await this.peer.release(lease.lock);
      if (result === 'not-reported') return { kind: isOver ? 'lost' : 'released' };
      if (result === 'released') return { kind: result };
      if (result === 'unknown') return { kind: result, failure: unanswered };
    } catch (error) {
      const failure = this.servers.failureOf(error);
      if (failure === null) throw error;
      return { kind: 'unknown', failure };
    } finally {
      this.#calls.ended();
    }
    // The library could not release the lock. If no command has failed, the lock was already gone.
    if (!hasFailed()) return { kind: 'lost' };
    return { kind: 'unknown', failure: unanswered };
  }

  async #extend(lease: LibraryLease<L>, ttlMs: number): Promise<ExtendOutcome> {
    const hasFailed = this.#watchFailures();
    let result: number | null | 'refused';
    this.#calls.begins();
    try {
      result = await this.peer.extend!(lease, ttlMs);
    } catch (error) {
      const failure = this.servers.failureOf(error);
      if (failure === null) throw error;
      this.env.onFailure?.('extend', failure);
      return { kind: 'unknown' };
    } finally {
      this.#calls.ended();
    }
    if (result === 'refused') return { kind: 'refused' };
    if (result !== null) {
      lease.validUntilMs = result;
      return { kind: 'extended', validUntilMs: result };
    }
    if (hasFailed() && this.env.nowMs() < lease.validUntilMs) return { kind: 'unknown' };
    lease.lose();
    return { kind: 'lost' };
  }

  async quiesce(): Promise<void> {
    await this.#calls.allEnded();
    await this.servers.answered();
  }

  backlog(): Backlog {
    return this.#calls.backlog();
  }

  async close(): Promise<void> {
    await this.peer.close?.();
  }
}
