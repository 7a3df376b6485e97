/** What lockbench adds to the strategy interface when it runs a user's adapter. Authors of strategies need none of it. */
import type { Options } from './options.js';
import type { LockSession, LockStrategy, PortName, StrategyEnv } from './strategy.js';

export interface AdapterStrategy<P extends PortName = PortName, O = Options> extends LockStrategy<P, O> {
  /** True if this object wraps a user's own lock (a `LockModule`), which opens its own connections to the servers. */
  readonly isModule?: true;
}

export interface AdapterEnv extends StrategyEnv {
  /**
   * Prefix and suffix of the Redis key of a user's lock. The key is prefix + lock name + suffix. lockbench reads the
   * expiry of this key to find out when the lease ends.
   * - null: the lock has no such key
   * - missing: the lock does not renew its own lease, and each grant gets the same one
   */
  readonly leaseKey?: readonly [before: string, after: string] | null;
  /** Number of the Redis database that contains this key, unless the server's address names one. Default: 0 */
  readonly database?: number | undefined;
  /** True if a user's lock has no TTL and is released when the holder's connection closes. Missing otherwise. */
  readonly hasNoLease?: true;
  /** See `Claims.isSharded`. */
  readonly isSharded?: boolean | undefined;
}

export interface AdapterSession extends LockSession {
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
  /** Reads from Redis how long a lock stays taken, in ms. At most 0 if that is unknown. */
  leaseLeftMs?(key: string): Promise<number>;
}
