/**
 * The results of one round, which is one measurement of one lock strategy. They are stored in the file `round.json`.
 * The recorded lock operations and the histograms are in separate files.
 */
import {
  latencyNames,
  type Backlog,
  type Counters,
  type Course,
  type ErrorTable,
  type History,
  type LastActivity,
  type LatencyName,
  type MeasuredOutage,
  type CutOffClients,
  type UnsentRequests,
  type Measurement,
  type NodeFailure,
  type ResourceHistory,
  type Requests,
  type RunResult,
  type Resources,
  type SeriesPoint,
  type ScriptNames,
  type ServerLoad,
  type Soak,
  type TimeBlock,
  type WaitBreakdown,
} from '../../contract/index.js';
import { mergedHistogram } from './histogram.js';
import type { LosingStreak } from '../../rules/starvation.js';
import type { FailoverResult } from '../../contract/failover.js';

export interface Round extends Pick<RunResult, 'profile' | 'excerpts' | 'request' | 'serialJobs'> {
  readonly strategy: string;
  readonly measurement: Measurement['name'];
  /** Sequence number of this measurement, starting at 1. */
  readonly round: number;
  /** The set of workers that ran it, starting at 0. Only within one set does an index mean the same client. */
  readonly workerSet: number;
  /** Input for the correctness checks. The omitted fields are large and are stored in separate files. */
  readonly history: Omit<History, 'rows' | 'resource' | 'trace'>;
  /**
   * Expected and actual number of updates to the data that each lock protects. A difference means that updates were
   * lost. Null if the data was not in shared memory.
   */
  readonly memory: Extract<ResourceHistory, { kind: 'memory' }> | null;
  /** Names of the servers, such as "master 3". */
  readonly nodeNames: readonly string[];
  readonly measured: Readonly<Counters>;
  /** The requests of the workers that have sent their report. */
  readonly requests: Requests;
  readonly unsent?: UnsentRequests;
  /** The warm-up requests that waited through the whole round, and the longest wait if they are included. */
  readonly starvedRequests?: { readonly count: number; readonly longestWaitUs: number };
  readonly waiting: RoundWaiting;
  readonly cutOff?: CutOffClients;
  readonly lastActivity?: LastActivity;
  /** The workers of another round may know a script in `profile` only by its hash. */
  readonly scriptNames?: ScriptNames;
  /** Number of jobs that had to stop because their lease ended. Missing if there were none. */
  readonly cutShortJobs?: number;
  readonly assumedLeaseStops?: number;
  readonly overrunJobs?: number;
  readonly longestMeasuredJobMs?: number;
  readonly outages: readonly MeasuredOutage[];
  readonly grantsInWindow: number;
  /** Like `grantsInWindow`, but a job across an edge counts in part. Missing for calls, and if records were lost. */
  readonly jobsInWindow?: number;
  readonly blocks?: readonly TimeBlock[];
  /** Number of operations that started during the measurement. Includes delayed operations that were due earlier. */
  readonly startedInWindow: number;
  readonly handoffs: number;
  /** The part of `handoffs` that did not wait for a server. Missing if 0. */
  readonly localHandoffs?: number;
  /** Number of times that each client got the lock during the measurement. */
  readonly grantsOf: readonly number[];
  /** The clients that were overtaken, as indices of `grantsOf`. See `Overtaking`. */
  readonly overtakenClients: readonly number[];
  /** The losing streaks of each client, in the order of `grantsOf`. Missing if they were not recorded. */
  readonly streaksOf?: readonly (readonly LosingStreak[])[];
  /**
   * Average time in us that each client waited for the lock, including requests without success. Null for a client
   * without requests.
   */
  readonly waitUsOf: readonly (number | null)[];
  /** Number of commands that the lock sent to the servers. Null if they were not counted. */
  readonly commands: number | null;
  readonly roundTrips: number | null;
  /** The part of `commands` and `roundTrips` that was sent during the measurement. Missing if it was not counted. */
  readonly measuredTraffic?: MeasuredTraffic;
  readonly errors: Readonly<Record<string, number>>;
  readonly nodeFailures: readonly NodeFailure[];
  readonly errorTable: ErrorTable;
  /** Missing if the records cannot support it. */
  readonly waitBreakdown?: WaitBreakdown;
  readonly serverLoad: ServerLoad;
  readonly backlog: Backlog;
  readonly orphans: RunResult['orphans'];
  readonly unheld: RunResult['unheld'];
  readonly resources: Resources;
  readonly series: readonly SeriesPoint[];
  /** Timeline of the measurement, such as its start time and outages. Missing if the measurement never began. */
  readonly course?: Course;
  /** Missing in stored rounds that did not record it. */
  readonly seconds?: readonly WorkerSecond[];
  readonly soak?: Soak;
  readonly afterFault?: NonNullable<NonNullable<RunResult['zones']>['afterFault']>;
  readonly failover?: FailoverResult;
  readonly incidents: readonly string[];
  readonly clientOptions: Readonly<Record<string, unknown>>;
  readonly interrupted: boolean;
  /** Missing if no other lock ran at the same time. A shared round is abandoned if the CPU gets busy. */
  readonly sharing?: 'together' | 'abandoned';
  /**
   * Missing for a watched round that is timed.
   * - off: lockbench has followed neither the calls nor the commands
   * - failed: like `off`, but a failed request has ended the round, and watched rounds replace it
   * - counting: a short watched round, which counts the commands for the unwatched ones
   */
  readonly watching?: 'off' | 'failed' | 'counting' | undefined;
}

/** The workers' counters for one second of the measurement. Each array has one item for each worker. */
export interface WorkerSecond {
  /** The end of the second, in ms since the start of the measurement. */
  readonly tMs: number;
  /** Its length. The first and the last one can be shorter than a second. */
  readonly ms: number;
  readonly grants: number;
  /** Number of requests that were waiting at its end. */
  readonly waiting: number;
  /** The time for which the event loop of the busiest worker was busy. */
  readonly busyMs: number;
  /** The time for which the workers waited for a core. */
  readonly queuedUs: number;
  /** 0 if the system does not report the CPU time of a thread. */
  readonly cpuUs: readonly number[];
  /** See `liveIndex`. */
  readonly heapBytes: readonly number[];
  readonly keptBytes: readonly number[];
}

/** The workers' live counters of the same names, combined. See `liveIndex`. */
export interface RoundWaiting {
  readonly waitingNs: number;
  readonly unfinishedWaitNs: number;
  readonly carriedOver: number;
  readonly carriedOverNs: number;
  readonly longestCarriedOverNs: number;
  readonly unservedFromWarmup: number;
  readonly unfinishedFromWarmup: number;
}

export interface MeasuredTraffic {
  readonly commands: number;
  readonly roundTrips: number;
  /** Number of acquire and release cycles. An acquire or a release on its own counts as half of one. */
  readonly cycles: number;
  /** Number of cycles whose commands may lie partly outside the measurement. */
  readonly cutCycles: number;
}

export type Histograms = Readonly<Record<LatencyName, Float64Array>>;

/** Results of the workers on one machine. */
export interface MachineRound {
  readonly grants: number;
  readonly acquire: Float64Array;
  readonly wait: Float64Array;
}

export interface RoundData {
  /** One item for each machine. Empty if all workers ran on this machine. */
  readonly machines: readonly MachineRound[];
  readonly round: Round;
  readonly folder: string;
  readonly histograms: Histograms;
  readonly history: History;
  readonly kept: readonly Uint8Array[];
}

/** Returns the length of the measurement in ms. */
export function windowMs({ history: { windowNs } }: Round): number {
  return Math.max(1e-3, (windowNs[1] - windowNs[0]) / 1e6);
}

export function mergeHistograms(parts: readonly Histograms[]): Histograms {
  return Object.fromEntries(
    latencyNames.map((name) => [name, mergedHistogram(parts.map((part) => part[name]))]),
  ) as Histograms;
}
