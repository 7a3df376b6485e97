/** The load of a user's system, and what a lock does under it. */

export interface Load {
  readonly clients: number;
  /** Length of each job in ms. */
  readonly holdMs: number;
  /** Jobs per second. They begin at even intervals, and each one needs a random key. */
  readonly rateHz: number;
  readonly keys: number;
  /** Round trip in ms to each server. The last value is for all further servers. Empty if the servers are on the same machine. */
  readonly latencyMs: readonly number[];
}

export interface LockSettings {
  readonly ttlMs: number;
  /** Mean delay in ms before a client asks again. Each delay is random, between half and one and a half of it. */
  readonly retryMs: number;
}

/** One run of a load in virtual time. */
export interface LoadTrial extends LockSettings {
  readonly load: Load;
  readonly jobs: number;
  /** If set, the rate does not count. Each client begins its next job after a pause with this mean in ms. */
  readonly thinkMs?: number;
  /** Set to let one holder never release its lock. Default: false */
  readonly hasCrash?: boolean;
}

export interface LoadFigures {
  readonly reachedHz: number;
  /** Time from the planned start of a job until it has the lock, in microseconds. */
  readonly waitUs: Readonly<Record<'p50' | 'p90' | 'p99' | 'max', number>>;
  readonly commandsPerJob: number;
}
