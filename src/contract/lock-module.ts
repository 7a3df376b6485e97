/**
 * The adapter for testing your own lock. Write a file whose default export is a `LockModule` function, and run
 * `lockbench --strategy ./our-lock.mjs`. lockbench calls the function once in each worker (thread or process).
 */
export type LockModule = (servers: LockServers) => ModuleLock | Promise<ModuleLock>;

export interface LockServers {
  /** URLs of the servers, such as `redis://127.0.0.1:6379`. The primary comes first. */
  readonly urls: readonly string[];
  /** Addresses of the sentinels. Only set with `--topology sentinel`. */
  readonly sentinels?: { host: string; port: number }[];
  /** The name under which the sentinels know the primary. Only set with `--topology sentinel`. */
  readonly masterName?: string;
}

export type ModuleLock = JobLock | HandleLock;

/** Properties that an adapter declares, because lockbench cannot observe them. */
export interface LockDeclarations {
  /** True if the lock elects a process, which may stay the leader while it has no job. Default: false */
  readonly isLeaderElection?: boolean;
}

/** Use this interface if your lock has a single function, which acquires the lock, runs a job and releases the lock. */
export interface JobLock extends LockDeclarations {
  withLock(key: string, ttlMs: number, job: () => Promise<void>): Promise<unknown>;
  close?(): unknown;
}

/** Use this interface if your lock has separate functions to acquire and to release. */
export interface HandleLock extends LockDeclarations {
  /**
   * Acquires the lock, and resolves with any object that represents it. Resolve with null if the lock is busy, and
   * lockbench retries. If your function waits for a busy lock, for up to `waitMs`, lockbench adds no retries.
   */
  acquire(key: string, ttlMs: number, waitMs: number): Promise<unknown>;
  release(lock: unknown): Promise<unknown>;
  /** Renews the lease. Resolves with true, or with false if the lock is lost. */
  extend?(lock: unknown, ttlMs: number): Promise<unknown>;
  close?(): unknown;
}

/** Optional properties of the object that `acquire` returns. */
export interface LockFacts {
  /** End of the lease, in ms like `Date.now()`. Default: `ttlMs` after the call of `acquire` */
  readonly expiresAt?: number;
  readonly fence?: bigint | number | string;
}
