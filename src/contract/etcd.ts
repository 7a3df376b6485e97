/**
 * The etcd client that lock implementations use. If a request fails, the client reports whether etcd may have executed
 * it. The client never retries a request that may have been executed.
 */
import type { Cancel, Failure } from './redis.js';

export type EtcdAnswer<T> =
  { readonly failure: null; readonly reply: T } | { readonly failure: Failure; readonly reply: null };

export interface EtcdKey {
  readonly key: string;
  readonly value: string;
  /**
   * Version number of the whole database at the time when the key was created. Every new key has a higher number, so
   * the number can serve as a fencing token.
   */
  readonly createRevision: bigint;
  readonly lease: bigint;
}

export interface EtcdHeader {
  readonly revision: bigint;
  /** The Raft term. Two replies with the same term come from the same leader. */
  readonly term: bigint;
}

/**
 * Client for an etcd cluster. `timeoutMs` is the time limit in ms for a request, including its retries on other
 * servers. The methods never reject. If a request fails, the promise resolves with a `failure`.
 */
export interface EtcdCluster {
  /**
   * Creates a lease. The caller chooses the lease ID, a positive number of up to 63 bits. etcd may grant a longer TTL
   * than requested.
   */
  grant(lease: bigint, ttlSeconds: number, timeoutMs: number): Promise<EtcdAnswer<{ readonly ttlSeconds: number }>>;
  /** Renews the lease. The reply contains the new TTL, or 0 if the lease does not exist. */
  keepAlive(lease: bigint, timeoutMs: number): Promise<EtcdAnswer<EtcdHeader & { readonly ttlSeconds: number }>>;
  revoke(lease: bigint, timeoutMs: number): Promise<EtcdAnswer<{ readonly existed: boolean }>>;
  /**
   * Creates the key if it does not exist. In the same transaction, reads the two newest keys that start with `prefix`.
   */
  create(
    key: string,
    lease: bigint,
    prefix: string,
    timeoutMs: number,
  ): Promise<EtcdAnswer<EtcdHeader & { readonly created: boolean; readonly youngest: readonly EtcdKey[] }>>;
  /**
   * Reads the keys that start with `prefix`, the newest first. Leaves out keys that were created after the revision
   * `lastCreated`.
   */
  range(
    prefix: string,
    lastCreated: bigint,
    limit: number,
    timeoutMs: number,
  ): Promise<EtcdAnswer<EtcdHeader & { readonly keys: readonly EtcdKey[] }>>;
  /**
   * Resolves with 'deleted' when the key is deleted. Resolves with 'gap' if the connection is lost. The caller must
   * then read the key again, because the key may have been deleted in the meantime.
   */
  deleted(key: string, sinceRevision: bigint, cancel: Cancel): Promise<'deleted' | 'gap' | 'cancelled'>;
}
