/**
 * The interface of a lock design, which is one implementation of a distributed lock. Each design is one file whose
 * default export is a `StrategyDefinition`. The loader completes it to a `LockStrategy`, which the built-in ones are.
 */
import type { Cancel, Failure, RedisNode, ScriptDecl } from './redis.js';
import type { EtcdCluster } from './etcd.js';
import type { LibraryServers } from './library.js';
import type { Options, OptionSpec } from './options.js';
import type { Claims, ClientName, BackendName, RedisKeys, Topology, TopologyKind } from './design.js';
import type { SqlServer } from './postgres.js';
import type { ZookeeperEnsemble } from './zookeeper.js';

export interface TtlRules {
  readonly minMs: number;
  readonly maxMs: number;
}

/** The TTLs that a strategy accepts unless it says otherwise: from 1 ms to one day. */
export const defaultTtlRules: TtlRules = { minMs: 1, maxMs: 86_400_000 };

export interface BackendClients extends Record<BackendName, unknown> {
  readonly redis: readonly RedisNode[];
  readonly postgres: SqlServer;
  readonly etcd: EtcdCluster;
  readonly zookeeper: ZookeeperEnsemble;
  /** Provides plain ioredis or node-redis clients, which lock libraries from npm need. */
  readonly library: LibraryServers;
}

export type PortName = keyof BackendClients;

export interface RetryPolicy {
  /**
   * Returns the delay in ms before a retry, or null if no more retries are allowed.
   * @param retry Number of the retry, starting at 1.
   */
  delayMs(retry: number, random: () => number): number | null;
}

/**
 * Clock, timers and random numbers for a lock design. Do not use `Date.now()`, `setTimeout` or `Math.random()` in a
 * lock design, because tests run it with a simulated clock.
 */
export interface StrategyEnv {
  /** Monotonic time in ms. All processes of a machine share this clock. */
  nowMs(): number;
  /** Calls `fn` after `ms`. Returns a function that cancels the timer. */
  after(ms: number, fn: () => void): () => void;
  /** Resolves after `ms`, or immediately when `cancel` is cancelled. */
  sleep(ms: number, cancel: Cancel): Promise<void>;
  random(): number;
  /** Returns a unique token of 32 hexadecimal digits. */
  token(): string;
  readonly retry: RetryPolicy;
  /** Adds an error to the report's table that the result of its operation does not show, for example after a retry. */
  onFailure?(during: 'acquire' | 'release' | 'extend', failure: Failure): void;
  /** Number of clients that will use the session at the same time. Default: 1 */
  readonly clients?: number;
  /** Prefix of all lock names in this session. Missing in simulations and conformance tests. */
  readonly keyPrefix?: string;
}

export interface LockStrategy<P extends PortName = PortName, O = Options> {
  /** Name of the lock design. Must be the same as the file name. */
  readonly name: string;
  readonly help: string;
  readonly backend: P extends 'library' ? 'redis' : P;
  readonly topology: TopologyKind;
  /** Other arrangements of servers that the user can choose with `--topology`. Default: none */
  readonly topologies?: readonly TopologyKind[];
  readonly options: OptionSpec<O>;
  /**
   * Redis clients that the design supports, the preferred one first. Empty if the lock has a client of its own.
   * Default: all
   */
  readonly clients?: readonly ClientName[];
  readonly scripts?: readonly ScriptDecl[];
  /**
   * Name of the npm package, if the lock comes from a published library. For a Python library, the name of the Debian
   * package, such as "python3-redis". Default: none
   */
  readonly library?: string;
  /** Redis keys that the design uses in addition to the names of its locks. Default: none */
  readonly redisKeys?: RedisKeys;
  /**
   * Returns the guarantees of the lock with these options and servers. If the lock cannot use the servers, returns the
   * reason instead. Must have no side effects.
   */
  guarantees(options: O, topology: Topology): Guarantees;
  open(backend: BackendClients[P], env: StrategyEnv, options: O): Promise<LockSession>;
  /**
   * Called before a run. Rejects if the lock cannot be used. All keys that this method creates must begin with
   * `keyPrefix`.
   */
  check?(backend: BackendClients[P], env: StrategyEnv, keyPrefix: string): Promise<void>;
}

export type Guarantees = { readonly claims: Claims; readonly ttl: TtlRules } | { readonly refused: string };

/** A session as its author writes it. By default, it has no background work to wait for, to count or to stop. */
export type SessionDefinition = Pick<LockSession, 'acquire' | 'release'> & Partial<LockSession>;

/** A strategy as its author writes it. By default, it has the name of its file, and no options. */
export interface StrategyDefinition<P extends PortName = PortName, O = Options> extends Omit<
  Partial<LockStrategy<P, O>>,
  'guarantees' | 'open'
> {
  readonly backend: LockStrategy<P, O>['backend'];
  readonly topology: TopologyKind;
  /** Returns what the lock guarantees with these options and servers, or why it cannot use them. */
  guarantees(
    options: O,
    topology: Topology,
  ): { readonly claims: Claims; readonly ttl?: TtlRules } | { readonly refused: string };
  open(backend: BackendClients[P], env: StrategyEnv, options: O): SessionDefinition | Promise<SessionDefinition>;
}

export interface AcquireRequest {
  readonly ttlMs: number;
  /** The TTL to pass to an adapter that turns it into a lease of `ttlMs`. Default: `ttlMs` */
  readonly givenTtlMs?: number;
  /** Maximum time in ms to wait for the lock. With 0, there is only one attempt. */
  readonly waitMs: number;
  readonly cancel: Cancel;
  /** `acquireWithRetry` calls this just after it has sent a retry, so that a fault can stall that attempt. */
  readonly onRetry?: () => void;
  /** `acquireWithRetry` calls this with the result of each attempt that it is going to retry. */
  readonly onFailedAttempt?: (attempt: FailedAttempt) => void;
  /** `acquireWithRetry` calls this just before it sends a retry. */
  readonly onPauseEnded?: () => void;
}

/** Acquires and releases locks. All clients of a worker share one session. */
export interface LockSession {
  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome>;
  /**
   * Releases the lock. Returns 'lost' if the client no longer held the lock, and 'unknown' if no reply came. Can be
   * called more than once.
   */
  release(grant: Grant): Promise<ReleaseOutcome>;
  /** Renews the lease. If the lease has already expired, returns 'lost' and calls the listeners of `Grant.onLost`. */
  extend?(grant: Grant, ttlMs: number): Promise<ExtendOutcome>;
  /**
   * Resolves when all commands are finished, including releases in the background. Callers need a timeout, because this
   * can take very long if a server is frozen.
   */
  quiesce(): Promise<void>;
  /** Name, version and options of the Redis client, for the report. Default: the values of lockbench's own client */
  readonly clientOptions?: Readonly<Record<string, unknown>>;
  /** True if the lock opens its own connections to the servers. Its commands are then counted there. Default: false */
  readonly hasOwnConnections?: boolean;
  backlog(): Backlog;
  close(): Promise<void>;
}

export interface Backlog {
  readonly pending: number;
  readonly peak: number;
  /**
   * Number of failed releases that were not retried, because the retry queue was full. These locks stay on the server
   * until their TTL ends.
   */
  readonly dropped: number;
}

/**
 * The result of a request for a lock.
 * - tries: number of attempts
 * - roundMs: duration of the last attempt, or null if unknown
 * - decidedMs: time at which the lock last checked that its lease is still valid
 */
export type AcquireOutcome =
  | {
      readonly kind: 'granted';
      readonly grant: Grant;
      readonly tries: number;
      readonly roundMs: number | null;
      readonly decidedMs: number;
      /** True if the server has a queue for waiting clients. `roundMs` then includes the time in this queue. */
      readonly queued?: boolean;
      /** True if the previous holder passed the lock on within this process, without waiting for a server. */
      readonly isLocalHandoff?: boolean;
    }
  | { readonly kind: 'refused'; readonly why: RefusedWhy; readonly tries: number }
  | { readonly kind: 'cancelled'; readonly tries: number }
  | { readonly kind: 'unknown'; readonly failure: Failure; readonly tries: number };

/**
 * Why the acquire was refused.
 * - busy: another client holds the lock.
 * - too-late: the lease had expired before enough servers replied.
 * - unreachable: too few servers replied.
 */
export type RefusedWhy = 'busy' | 'too-late' | 'unreachable';

export type ReleaseOutcome =
  { readonly kind: 'released' | 'lost' } | { readonly kind: 'unknown'; readonly failure: Failure };

/**
 * The result of a renewal. `refused` means that the lock design does not allow renewals, and the lease is unchanged.
 */
export type ExtendOutcome =
  { readonly kind: 'extended'; readonly validUntilMs: number } | { readonly kind: 'lost' | 'unknown' | 'refused' };

export interface Grant {
  readonly key: string;
  readonly token: string;
  /** End of the lease, on the clock of `StrategyEnv.nowMs`. Infinity if the lock never expires. */
  readonly validUntilMs: number;
  /** True if `validUntilMs` is only an estimate, and the real lease can end later. Default: false */
  readonly isAssumed?: boolean;
  /** True if `validUntilMs` includes a renewal that lockbench could not observe. Default: false */
  readonly isRenewalAssumed?: boolean;
  readonly fence?: bigint;
  /**
   * Calls the listener when the lock is lost, or immediately if the lock is already lost. Returns a function that
   * removes the listener.
   */
  onLost(listener: () => void): () => void;
}

export type FailedAttempt =
  { readonly kind: 'refused'; readonly why: RefusedWhy } | { readonly kind: 'unknown'; readonly failure: Failure };
