export type ClientName = LibraryClientName | 'pipelined';

/**
 * The Redis clients that are published as npm packages. The client `pipelined` is missing here, because it is part of
 * lockbench.
 */
export type LibraryClientName = 'ioredis' | 'node-redis';
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly tls: boolean;
}

export type Persistence = 'none' | 'everysec' | 'always';

export type BackendName = 'redis' | 'postgres' | 'etcd' | 'zookeeper';

export type TopologyKind = 'none' | 'single' | 'quorum' | 'replicated' | 'sentinel' | 'redis-cluster' | 'cluster';

/**
 * The arrangement of servers that a lock design needs.
 * - none: no server
 * - single: one server
 * - quorum: several independent servers, of which a majority must grant the lock
 * - replicated: a primary with replicas
 * - sentinel: a primary with replicas, and Redis Sentinel, which replaces a failed primary with a replica
 * - redis-cluster: several primaries that share the keys, each with replicas that can take over
 * - cluster: several servers that keep the same data and elect a leader, such as etcd
 */
export interface Topology {
  readonly kind: TopologyKind;
  readonly nodes: number;
  /** Number of all replicas. In a Redis Cluster, this is the sum for all primaries. */
  readonly replicas: number;
  /** Time in ms until the servers replace an unresponsive primary or leader. Default: see `Backend.failureTimers` */
  readonly timerMs?: number;
}

/**
 * Number of Redis Sentinel processes. Two of the three must agree that the primary is down before a replica replaces
 * it.
 */
export const sentinelCount = 3;

/** Number of servers for an adapter that uses all its servers. It is the smallest quorum that can lose one. */
export const defaultQuorumSize = 3;

/** The lease duration that the servers really grant for a requested TTL. */
export interface ServerLease {
  readonly grantedMs: number;
  /** Maximum time until the lock of a crashed holder is free. Servers may notice the end of a lease late. */
  readonly longestMs: number;
}

export interface Claims {
  /** Two clients never hold the same lock at the same time, unless more servers fail than the lock design tolerates. */
  readonly exclusion: boolean;
  /** If the holder of a lock crashes, the lock becomes free again automatically. */
  readonly expires: boolean;
  /** A release never deletes the lock of another client. */
  readonly ownerRelease: boolean;
  /** Number of servers that may be unreachable while the lock still works. */
  readonly toleratesDown: number;
  /** Number of servers that may lose their data at the same time without breaking mutual exclusion. */
  readonly toleratesLoss: number;
  /** Maximum time in ms during which no lock can be acquired after a server failure. Default: 0 */
  readonly recoversMs?: number;
  /** Every acquire returns a fencing token that is higher than all earlier ones. Default: false */
  readonly fences?: boolean;
  /**
   * When the lease ends. Default: after the TTL
   * - session: when the holder's session on the server ends
   * - renewed: the lock design renews the lease automatically until the holder releases the lock or crashes
   */
  readonly lease?: 'session' | 'renewed';
  /** True if the servers keep locks only in memory, so that a restart loses all locks. Default: false */
  readonly volatile?: boolean;
  /**
   * Waiting clients acquire the lock in the order of their requests. Clients that crashed or gave up are skipped.
   * Default: false
   */
  readonly fifo?: boolean;
  /**
   * True if the lock does not depend on one database session. It then also works behind a connection pooler such as
   * PgBouncer. Default: false
   */
  readonly needsNoSession?: boolean;
  /** `acquire` waits for a busy lock as long as requested, and stops when it is cancelled. Default: true */
  readonly honoursWaitTime?: boolean;
  /** True if an adapter was seen to store each lock on only one of its independent servers. Default: false */
  readonly isSharded?: boolean;
}

/** Returns the arrangement of the servers that store one lock. For a sharded lock, that is a single server. */
export function layoutOf({ topology, claims }: { readonly topology: Topology; readonly claims: Claims }): TopologyKind {
  return claims.isSharded === true ? 'single' : topology.kind;
}

/** The arguments of the Redis command WAIT in an acquire. */
export interface ReplicaWait {
  /** Number of replicas that must acknowledge the lock. 0 if the lock sends no WAIT. */
  readonly replicas: number;
  /** Timeout in ms. As in Redis, 0 means that there is none. */
  readonly timeoutMs: number;
}

export interface RedisKeys {
  /** Text that a lock library adds before the name of each lock. */
  readonly prefix?: string;
  /**
   * Suffixes of the keys that may remain after the lock is released, such as counters for fencing tokens. Any other
   * remaining key is reported as an error.
   */
  readonly standingSuffixes?: readonly string[];
  /**
   * Names of keys that do not begin with the key prefix of the run. lockbench never deletes these keys, because other
   * programs may use them.
   */
  readonly sharedKeys?: readonly string[];
}

/** The lease that a lock was seen to set for one TTL. */
export interface OwnLease {
  readonly ttlMs: number;
  readonly ms: number;
  /** The longest lease in ms, if it varies between grants. `ms` is then the shortest. */
  readonly longestMs?: number;
  /** True if the lock was still held after `ms`, when the trial ended. */
  readonly isAtLeast?: true;
}
