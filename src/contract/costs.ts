/** The costs of a lock in virtual time, where a round trip takes 1 ms. These figures are the same on every machine. */
import type { MetricUnit } from './plan.js';

/** All costs, by their names for `--threshold` and `--accept`. Less is always better. */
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

/** The line of the user's code that has caused something. */
export interface Origin {
  /** Path from the current folder. */
  readonly file: string;
  readonly line: number;
  /** The packages through which this line has done it, the innermost one first. */
  readonly packages: readonly string[];
}

/** Something that grows with the number of jobs. `entries` are the members of lists, sets, hashes and streams. */
export interface Leak {
  readonly what: 'connections' | 'listeners' | 'timers' | 'subscriptions' | 'keys' | 'entries';
  readonly perThousandJobs: number;
  readonly origin: Origin | null;
}

/** A command of a job with a free lock. */
export interface JobCommand {
  /** Such as `EXISTS`. */
  readonly name: string;
  /** Commands with the same number are on their way at the same time. */
  readonly roundTrip: number;
  readonly isRelease: boolean;
  readonly origin: Origin | null;
}

export interface Costs {
  /** One value for each seed. A cost that could not be measured is missing. */
  readonly values: Readonly<Partial<Record<CostName, readonly number[]>>>;
  /** The reason why costs are missing. Null if none is. */
  readonly whyMissing: string | null;
  readonly commands: readonly JobCommand[];
  /** The usual pause of a waiting client between two attempts. Null if it does not ask again. */
  readonly retry: { readonly ms: number; readonly origin: Origin | null } | null;
  readonly leaks: readonly Leak[];
}
