/**
 * Types for the overhead of a lock, such as its round trips and commands. The values come from a simulation in which a
 * round trip takes 1 ms, so they are the same on every machine.
 */
import type { MetricUnit } from './plan.js';

/** The overhead metrics of a lock, keyed by their names in `--threshold` and `--accept`. Lower is always better. */
export const costKinds = {
  'cost.roundTrips': { title: 'round trips for a free lock', unit: 'number' },
  'cost.releaseRoundTrips': { title: 'round trips for its release', unit: 'number' },
  'cost.acquire': { title: 'time for a free lock', unit: 'us' },
  'cost.connections': { title: 'new connections for each job', unit: 'number' },
  'cost.commands': { title: 'commands for each job', unit: 'number' },
  'cost.bytes': { title: 'bytes sent for each job', unit: 'number' },
  'cost.wait': { title: 'wait with 8 clients, p90', unit: 'us' },
  'cost.handOver': { title: 'from a release to the next holder', unit: 'us' },
  'cost.overtaking': { title: 'jobs that overtake a waiting client', unit: 'ratio' },
  'cost.waiterCommands': { title: 'commands of a waiter per second', unit: 'number' },
  'cost.leaks': { title: 'left behind by 1,000 jobs', unit: 'number' },
} as const satisfies Record<string, { readonly title: string; readonly unit: MetricUnit }>;
export type CostName = keyof typeof costKinds;
export const costNames = Object.keys(costKinds) as readonly CostName[];

/** The line of the user's code that caused a command, a retry or a leak. */
export interface Origin {
  /** Path of the source file, relative to the working directory. */
  readonly file: string;
  readonly line: number;
  /** Names of the npm packages in the call stack, the innermost one first. */
  readonly packages: readonly string[];
}

/**
 * A resource leak that grows with every use of the lock. `entries` means the members of Redis lists, sets, hashes and
 * streams.
 */
export interface Leak {
  readonly what: 'connections' | 'listeners' | 'timers' | 'subscriptions' | 'keys' | 'entries';
  readonly perThousandJobs: number;
  readonly origin: Origin | null;
}

/** A command that a client sends to acquire or release an uncontended lock. */
export interface JobCommand {
  /** Name of the Redis command, such as `EXISTS`. */
  readonly name: string;
  /** Number of the round trip, starting at 1. Commands that are sent together have the same number. */
  readonly roundTrip: number;
  readonly isRelease: boolean;
  readonly origin: Origin | null;
}

export interface Costs {
  /** Maps each measured metric to its values, one value for each simulation. */
  readonly values: Readonly<Partial<Record<CostName, readonly number[]>>>;
  /** The reason why some metrics could not be measured. Null if all were measured. */
  readonly whyMissing: string | null;
  readonly commands: readonly JobCommand[];
  /** The typical delay between two attempts to get a busy lock. Null if waiting clients do not retry. */
  readonly retry: { readonly ms: number; readonly origin: Origin | null } | null;
  readonly leaks: readonly Leak[];
}
