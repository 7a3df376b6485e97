/** What a load test measures: a lock, or the calls of an application. Code that serves both asks for a trait. */
import type { AppServer, StrategyPlan } from '../contract/index.js';

export interface Subject {
  readonly noun: 'lock' | 'app';
  /** True if lockbench's clients acquire and release the lock, so that the records show who held it and when. */
  readonly recordsHolders: boolean;
  /** True if the user's `check()` decides whether the run was safe, instead of lockbench's checks. */
  readonly hasOwnCheck: boolean;
  /** True if the servers hold its data. Extra load would change that data, and keys that stay are no finding. */
  readonly keepsData: boolean;
  /**
   * The quantile of the successful requests that counts as a normal reply. A lock uses the fastest, because all others
   * may have waited in a queue. A call includes its job, so it uses the median.
   */
  readonly quickQuantile: number;
  readonly words: {
    /** What the throughput counts. */
    readonly operation: string;
    readonly request: string;
    /** What `--keys` counts. */
    readonly key: string;
    /** What each chart over time shows. */
    readonly part: string;
    readonly latency: string;
    readonly latencyChart: string;
    readonly outage: string;
    readonly unchecked: string;
  };
}

export const lockSubject: Subject = {
  noun: 'lock',
  recordsHolders: true,
  hasOwnCheck: false,
  keepsData: false,
  quickQuantile: 0,
  words: {
    operation: 'acquire',
    request: 'request',
    key: 'key',
    part: 'lock',
    latency: 'wait',
    latencyChart: 'How long clients wait for the lock',
    outage: 'no client acquired the lock',
    unchecked: 'this run did not check whether two clients held the lock at the same time',
  },
};

export const appSubject: Subject = {
  noun: 'app',
  recordsHolders: false,
  hasOwnCheck: true,
  keepsData: true,
  quickQuantile: 0.5,
  words: {
    operation: 'call',
    request: 'call',
    key: 'id',
    part: 'call',
    latency: 'call duration',
    latencyChart: 'How long calls take',
    outage: 'no call succeeded',
    unchecked: 'no check() of the application test has run',
  },
};

/** Returns the subject of a planned strategy, or of its result. */
export const subjectOf = ({ calls }: { readonly calls?: unknown }): Subject =>
  calls === undefined ? lockSubject : appSubject;

/** Returns the servers of an application test, first the one that faults hit. Empty for a lock. */
export function backendsOfApp({ calls, backend }: Pick<StrategyPlan, 'calls' | 'backend'>): AppServer['backend'][] {
  if (calls === undefined) return [];
  const all = backend === 'postgres' ? (['postgres', 'redis'] as const) : (['redis', 'postgres'] as const);
  return all.filter((one) => calls[one].length > 0);
}
