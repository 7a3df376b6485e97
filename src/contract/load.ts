/** Types for simulating a lock under the traffic of a user's application. */

import type { Exclusion } from './costs.js';
import type { Hold, KeyChoice, RetryPlan } from './plan.js';

export interface Load extends Hold {
  readonly clients: number;
  /** Jobs per second. */
  readonly rateHz: number;
  /** When jobs begin. Default: at even intervals */
  readonly shape?: 'random' | 'bursts';
  /** The time in ms from one burst to the next. Only for bursts. */
  readonly burstMs?: number;
  readonly keys: number;
  /** Default: uniform */
  readonly keyChoice?: Exclude<KeyChoice, 'own'>;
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
  /** Time in ms after which a job gives up. On the simulated clock, the job only counts as late. Default: 5 s */
  readonly waitMs?: number;
}

/** How long a request waits for a busy lock, and how it retries meanwhile. */
export interface Patience {
  readonly waitMs: number;
  readonly retry: RetryPlan;
}

export interface ReplayedRequests {
  /** Start times in ms since the start of the measurement. No two are equal, so a time identifies its request. */
  readonly atMs: Float64Array;
  /** Key numbers. 0 is the most frequent key. */
  readonly keys: Uint32Array;
  readonly jobsMs: Float64Array | null;
}

/** Settings for one simulated load test. */
export interface LoadTrial extends LockSettings {
  readonly load: Load;
  readonly jobs: number;
  /** Mean think time in ms between two jobs of one client. If set, `load.rateHz` is ignored. */
  readonly thinkMs?: number;
  /** If true, one holder never releases its lock, as after a crash. Default: false */
  readonly hasCrash?: boolean;
  /** Requests that take the place of the rate and the keys of `load`. They can give up. */
  readonly recorded?: Patience & { readonly requests: ReplayedRequests; readonly seed: number };
}

export interface LoadFigures {
  readonly reachedHz: number;
  /** Time from the planned start of a job until it has the lock, in microseconds. */
  readonly waitUs: Readonly<Record<'p50' | 'p90' | 'p99' | 'max', number>>;
  /** The average of these times. Null if it was not recorded. */
  readonly meanWaitUs: number | null;
  readonly commandsPerJob: number;
  /** The share of the jobs that gave up, or waited for longer than `waitMs`. Null if it was not recorded. */
  readonly lateShare: number | null;
  /** Missing unless the requests were recorded. */
  readonly exclusion?: Exclusion;
}
