/**
 * Types for the overhead of a lock, such as its round trips and commands. The values come from a simulation in which a
 * round trip takes 1 ms, so they are the same on every machine.
 */
import type { MetricUnit } from './plan.js';

export interface CostKind {
  readonly title: string;
  readonly unit: MetricUnit;
  /** A change counts if it reaches both the factor `times` and the difference `by`. */
  readonly times: number;
  readonly by: number;
}

/** Returns whether `high` is far enough above `low` to count as a change. All comparisons use this rule. */
export function isRise({ times, by }: Pick<CostKind, 'times' | 'by'>, low: number, high: number): boolean {
  return high >= times * low && high - low >= by;
}

/** The overhead metrics of a lock, keyed by their names in `--threshold` and `--accept`. Lower is always better. */
export const costKinds = {
  'cost.roundTrips': { title: 'round trips for a free lock', unit: 'number', times: 1, by: 0.5 },
  'cost.releaseRoundTrips': { title: 'round trips for its release', unit: 'number', times: 1, by: 0.5 },
  'cost.acquire': { title: 'time for a free lock', unit: 'us', times: 1.25, by: 500 },
  'cost.connections': { title: 'new connections for each job', unit: 'number', times: 1, by: 0.5 },
  'cost.commands': { title: 'commands for each job', unit: 'number', times: 1, by: 0.5 },
  // The limit for bytes is generous, because a longer key or a comment in a Lua script hardly affects speed.
  'cost.bytes': { title: 'bytes sent for each job', unit: 'number', times: 2, by: 1_500 },
  'cost.gaveUp': { title: 'requests of 8 clients that gave up', unit: 'ratio', times: 1.5, by: 0.01 },
  'cost.wait': { title: 'wait with 8 clients, p90', unit: 'us', times: 1.25, by: 2_000 },
  'cost.handOver': { title: 'from a release to the next holder', unit: 'us', times: 1.25, by: 1_000 },
  'cost.overtaking': { title: 'jobs that overtake a waiting client', unit: 'ratio', times: 1.5, by: 0.1 },
  'cost.waiterCommands': { title: 'commands of a waiter per second', unit: 'number', times: 1.5, by: 5 },
  'cost.leaks': { title: 'left behind by 1,000 jobs', unit: 'number', times: 1.5, by: 1 },
  'cost.longWaitHandoff': { title: 'handoff after a wait of 3 to 6 s', unit: 'us', times: 5, by: 50_000 },
  'cost.splitVote': { title: 'recovery from a split vote', unit: 'us', times: 5, by: 200_000 },
  'replay.failed': { title: 'replayed requests that gave up', unit: 'ratio', times: 1, by: 0.01 },
  'replay.wait.mean': { title: 'replayed wait, mean', unit: 'us', times: 1.25, by: 1_000 },
  // The p99 moves in whole retry delays, even for a harmless change. Only a threshold limits it, or the commands.
  'replay.wait.p99': { title: 'replayed wait, p99', unit: 'us', times: Infinity, by: 1 },
  'replay.commands': { title: 'replayed commands for each acquire', unit: 'number', times: Infinity, by: 1 },
} as const satisfies Record<string, CostKind>;
export type CostName = keyof typeof costKinds;
const allNames = Object.keys(costKinds) as readonly CostName[];

/** Returns whether a cost belongs to the replay of `compare --against --load FILE`. */
export const isReplayCost = (name: string): boolean => name.startsWith('replay.');
export const costNames = allNames.filter((name) => !isReplayCost(name));
export const replayCostNames = allNames.filter(isReplayCost);

/** Returns whether a cost measures a stall that only some locks can have. A comparison passes without its value. */
export const isStallCost = (name: string): boolean => name === 'cost.longWaitHandoff' || name === 'cost.splitVote';

/** The costs of one call of an app that can fail a comparison. */
export const callCostKinds = {
  'cost.hold': { title: 'longest hold', unit: 'us', times: 2, by: 5_000 },
  'cost.heldEffects': { title: 'effects under a lock or in a transaction', unit: 'count', times: 1, by: 0.5 },
  'cost.sharedLocks': { title: 'locks that keep out other ids', unit: 'count', times: 1, by: 0.5 },
} as const satisfies Record<string, CostKind>;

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
  readonly what:
    'connections' | 'listeners' | 'timers' | 'subscriptions' | 'keys' | 'entries' | 'leases' | 'advisory locks';
  readonly perThousandJobs: number;
  readonly origin: Origin | null;
}

/** A command that a client sends to acquire or release an uncontended lock. */
export interface JobCommand {
  /** Name of the command, such as `EXISTS` or `Txn`, or the start of an SQL statement. */
  readonly name: string;
  /** Number of the round trip, starting at 1. Commands that are sent together have the same number. */
  readonly roundTrip: number;
  readonly isRelease: boolean;
  readonly origin: Origin | null;
}

/** A command that waiting clients send again and again. */
export interface RepeatedCommand {
  readonly name: string;
  readonly origin: Origin | null;
}

/** The check of mutual exclusion in one seed of a replay. */
export interface Exclusion {
  /** How often a job ran while another one held the same lock. */
  readonly overlaps: number;
  /** True if the longest job loses its lock, whether or not a replayed request has asked for it then. */
  readonly outlastsLease: boolean;
}

export interface Costs {
  /** Maps each measured metric to its values, one value for each simulation. */
  readonly values: Readonly<Partial<Record<CostName, readonly number[]>>>;
  /** The reason why some metrics could not be measured. Null if all were measured. */
  readonly whyMissing: string | null;
  /** Why a cost of a stall or of a replay was tried, but has no value. */
  readonly skipped?: Readonly<Partial<Record<CostName, string>>>;
  /** One entry for each seed of the replay. Missing without a replay. */
  readonly exclusion?: readonly Exclusion[];
  /** True if the costs were counted on a real server with the wall clock, not the simulated clock. Default: false */
  readonly isAtRealServer?: boolean;
  readonly commands: readonly JobCommand[];
  /** The typical retry delay on a held lock. Null if waiting clients do not retry. */
  readonly retry: { readonly ms: number; readonly origin: Origin | null } | null;
  /** The median time in ms after which a contended request gave up. Missing if none did. */
  readonly givesUpAfterMs?: number;
  /**
   * True if a waiter usually notices a release only when a timer ends that it had started before the release. Missing
   * unless `cost.longWaitHandoff` was measured.
   */
  readonly sleepsThroughRelease?: boolean;
  /** The commands that a waiter sends most often, the most frequent first. Null if they were not recorded. */
  readonly waiterCommands: readonly RepeatedCommand[] | null;
  readonly leaks: readonly Leak[];
}
