/**
 * The interface of a lock design, which is one implementation of a distributed lock. Each design is one file whose
 * default export has the type `LockStrategy`.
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
  /**
   * Prefix and suffix of the Redis key of a user's lock. The key is prefix + lock name + suffix. lockbench reads the
   * expiry of this key to find out when the lease ends.
   * - null: the lock has no such key
   * - missing: the lock does not renew its own lease
   */
  readonly leaseKey?: readonly [before: string, after: string] | null;
  /** True if a user's lock has no TTL and is released when the holder's connection closes. Missing otherwise. */
  readonly hasNoLease?: true;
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
  /** True if this object wraps a user's own lock (a `LockModule`), which opens its own connections to the servers. */
  readonly isModule?: true;
  /** Redis keys that the design uses in addition to the names of its locks. Default: none */
  readonly redisKeys?: RedisKeys;
  /**
   * Returns the guarantees of the lock with these options and servers. If the lock cannot use the servers, returns the
   * reason instead. Must have no side effects.
   */
  judge(options: O, topology: Topology): Judgement;
  open(backend: BackendClients[P], env: StrategyEnv, options: O): Promise<LockSession>;
  /**
   * Called before a run. Rejects if the lock cannot be used. All keys that this method creates must begin with
   * `keyPrefix`.
   */
  check?(backend: BackendClients[P], env: StrategyEnv, keyPrefix: string): Promise<void>;
}

export type Judgement = { readonly claims: Claims; readonly ttl: TtlRules } | { readonly refused: string };

export interface AcquireRequest {
  readonly ttlMs: number;
  /** Maximum time in ms to wait for the lock. With 0, there is only one attempt. */
  readonly waitMs: number;
  readonly cancel: Cancel;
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
  /**
   * Sends a signal to the separate processes that run the lock's code. When a fault stalls or kills a client, it must
   * also stall or kill these processes. Missing if the lock's code runs inside the worker.
   */
  signalProcesses?(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void;
  /**
   * Marks all held locks as lost. lockbench calls this method when a connection breaks. It applies only to locks that
   * are tied to a connection.
   */
  loseLocks?(): void;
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
  readonly fence?: bigint;
  /**
   * Calls the listener when the lock is lost, or immediately if the lock is already lost. Returns a function that
   * removes the listener.
   */
  onLost(listener: () => void): () => void;
}
