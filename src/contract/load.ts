/** Types for simulating a lock under the traffic of a user's application. */

export interface Load {
  readonly clients: number;
  /** Time in ms for which each job holds the lock. */
  readonly holdMs: number;
  /** Jobs per second. Jobs start at even intervals, and each job locks a randomly chosen key. */
  readonly rateHz: number;
  readonly keys: number;
  /**
   * Round-trip time in ms to each server. The last value also applies to all remaining servers. Empty if the servers
   * run on the same machine as the clients.
   */
  readonly latencyMs: readonly number[];
}

export interface LockSettings {
  readonly ttlMs: number;
  /** Mean delay in ms before a client retries a busy lock. Each delay is random, from 50 % to 150 % of this value. */
  readonly retryMs: number;
}

/** Settings for one simulated load test. */
export interface LoadTrial extends LockSettings {
  readonly load: Load;
  readonly jobs: number;
  /** Mean pause in ms between two jobs of one client. If set, `load.rateHz` is ignored. */
  readonly thinkMs?: number;
  /** If true, one holder never releases its lock, as after a crash. Default: false */
  readonly hasCrash?: boolean;
}

export interface LoadFigures {
  readonly reachedHz: number;
  /** Time from the planned start of a job until it has the lock, in microseconds. */
  readonly waitUs: Readonly<Record<'p50' | 'p90' | 'p99' | 'max', number>>;
  readonly commandsPerJob: number;
}
