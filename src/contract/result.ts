/**
 * The result of a run, as printed by `--format json` and stored in `summary.json`. Other programs read this format. If
 * the meaning of a field changes, increase `resultSchemaVersion`.
 */
import type { ResultAssessment, Warning } from './warnings.js';
import type { StoredBaseline } from './baseline.js';
import type { AppTest, CallsLoad } from './calls-load.js';
import type { Verdict } from './check.js';
import type { ErrorTable } from './error-table.js';
import type { LatencySummary } from './latency.js';
import type { LockFinding, LockTest } from './lock-test.js';
import type { Options } from './options.js';
import type { Claims, ClientName, BackendName, Persistence, Topology } from './design.js';
import type { FaultRecord } from './fault.js';
import type { FailureCode } from './redis.js';
import type {
  Bottleneck,
  MeasuredOutage,
  Requests,
  SeriesPoint,
  CutOffClients,
  UnsentRequests,
  WaitCheck,
} from './requests.js';
import type {
  Fencing,
  Hold,
  Holder,
  Isolate,
  KeyChoice,
  Measurement,
  Replay,
  ResourcePath,
  RetryPlan,
  ThresholdResult,
} from './plan.js';
import type { FailoverResult } from './failover.js';
import type { RunAssessment } from './assessment.js';
import type { ServerLoad, WaitBreakdown } from './wait-breakdown.js';
import type { Soak } from './soak.js';
import type { CommandProfile, Excerpt, RequestTimeline } from './traffic.js';
import type { LastActivity } from './last-activity.js';

export const resultSchemaVersion = 2;

/**
 * Names of the measured latencies.
 * - acquire: duration of the successful attempt to acquire the lock
 * - release, extend: duration of one call that releases the lock or renews its lease
 * - service: time from the first attempt to the result, including all retries
 * - response: time from the planned start of a request to its result
 * - sendDelay: time from the planned start of a request to its actual start
 * - wait: like `response`, but also counts the requests that a closed loop would have sent in an outage
 */
export const latencyNames = ['acquire', 'release', 'extend', 'service', 'response', 'sendDelay', 'wait'] as const;
export type LatencyName = (typeof latencyNames)[number];

/** A period in which no client acquired a lock. Times are in ms since the start of the measurement. */
export interface Outage {
  readonly fromMs: number;
  readonly untilMs: number;
  /** Names of the servers that did not respond to lockbench's own probes. Runs with injected faults send no probes. */
  readonly silentServers: readonly string[];
}

/** The point at which a rising request rate (`--rate 50..2000`) first violated a latency threshold. */
export interface RampLimit {
  readonly threshold: string;
  readonly atMs: number;
  readonly rateHz: number;
  /** The first measured latency that failed the threshold, in microseconds. */
  readonly observed: number;
}

/** Timeline of one measurement: its start, its outages, and the points at which thresholds began to fail. */
export interface Course {
  /** Date and time at which the measurement started, in ISO 8601. */
  readonly startedAt: string;
  readonly outages: readonly Outage[];
  readonly limits: readonly RampLimit[];
}

export interface NodeFailure {
  readonly node: number;
  readonly code: FailureCode;
  readonly count: number;
  /** Error message of the server. Missing if the server did not reply. */
  readonly message?: string;
}

export interface Resources {
  readonly limitedBy: Bottleneck;
  /** CPU time of the workers per successful acquire, in microseconds. */
  readonly generatorUsPerCycle: number | null;
  readonly serverUsPerCycle: number | null;
  readonly machineBusyRatio: number | null;
  /**
   * Share of the measured time that a process spent waiting for a CPU core, from 0 to 1. This is the highest value
   * among all servers and workers.
   */
  readonly runQueueWaitRatio: number | null;
  readonly eventLoopUtilisation: number | null;
  readonly eventLoopDelayUsP99: number | null;
  /**
   * CPU usage of the timer that starts operations on schedule. 1 means one full core. Null if there is no schedule, or
   * if the CPU usage was not measured.
   */
  readonly pacerCpuRatio: number | null;
}

/** A part of a long round. A request belongs to the block in which it was due. */
export interface TimeBlock {
  readonly throughputHz: number;
  readonly requests: number;
  /** Number of the requests that gave up or failed. */
  readonly failed: number;
  /** These only show the variation, so they need no least number of samples. Null without requests. */
  readonly waitUs: Readonly<Record<'mean' | 'p50' | 'p90' | 'p99' | 'max', number>> | null;
}

export interface RepeatResult {
  readonly round: number;
  readonly throughputHz: number;
  readonly handoffHz: number;
  readonly waitUs: LatencySummary;
  readonly acquireUs: LatencySummary;
  readonly violations: number;
  /** Only for the long round of a load that mostly waits. */
  readonly blocks?: readonly TimeBlock[];
}

export interface FreeKey {
  /**
   * Round trips per uncontended acquire, that is, how often the client waits for a server. Concurrent requests count
   * once. Null if they were not counted.
   */
  readonly acquireWaits: number | null;
  /** Round trips to release the lock, counted like `acquireWaits`. */
  readonly releaseWaits: number | null;
  /**
   * Writes to each server per uncontended acquire. Prefer `acquireWaits`. Null if not counted.
   */
  readonly acquireRoundTrips: number | null;
  /** CPU time in microseconds per acquire and release. Null if it was not measured. */
  readonly clientCpuUs: number | null;
  readonly busiestServerCpuUs: number | null;
  /** True if the clients and the servers have shared the cores of one machine. Null if unknown. */
  readonly isLocal: boolean | null;
  /** Successful acquires per second. Null if the measurement ended before the first one. */
  readonly throughputHz: number | null;
  readonly acquireUs: LatencySummary;
  readonly releaseUs: LatencySummary;
  readonly grants: number;
  /** Also counts the requests that the end of a window has cancelled. */
  readonly failed: number;
  /**
   * Share of the finished requests that did not acquire the lock. Null if none has finished, or if unknown.
   */
  readonly failedShare: number | null;
  /** Like `RunResult.isWatched`. */
  readonly isWatched?: boolean;
  readonly commandsPerGrant: number | null;
  readonly roundTripsPerGrant: number | null;
  readonly windows: readonly {
    readonly generation: number;
    readonly throughputHz: number;
    readonly acquireP50Us: number | null;
  }[];
  /**
   * Time in ms for which lockbench itself stalled during the measurement, which lowers the measured throughput. Missing
   * if there was no stall.
   */
  readonly standstillMs?: number;
}

/** The place of each server in a run with `--zones`. */
export interface Zones {
  /** Round trip in ms from the clients to each zone. */
  readonly roundTripsMs: readonly number[];
  /** The names of the servers and sentinels in each zone. */
  readonly servers: readonly (readonly string[])[];
  /** The timeouts in ms that lockbench has raised to fit the distances, by option. */
  readonly raisedMs: Readonly<Record<string, number>>;
  /** Measured after the round in `series`, while any permanent fault is still active. Missing without faults. */
  readonly afterFault?: {
    /** Median latency of an uncontended acquire, in microseconds. Null if there were too few samples. */
    readonly freeLockUs: number | null;
    /** The name of the primary or leader. Null if there is none. */
    readonly leader: string | null;
    /** Number of elections that the sentinels needed. Missing without sentinels. */
    readonly elections?: number;
  };
}

/** The measured requests for one key. Like `failed` and `waitUs` of a run, they include a share of `unsent`. */
export interface KeyResult {
  /** The key's rank, where 0 is the hottest. Null for all other keys together. */
  readonly key: number | null;
  readonly requests: number;
  /** Number of the requests that gave up or failed. */
  readonly failed: number;
  /** Number of the requests that were still waiting at the end. Missing if 0. */
  readonly unfinished?: number;
  readonly waitUs: LatencySummary;
}

/** Benchmark results of the clients on one machine. */
export interface MachineResult {
  readonly name: string;
  readonly throughputHz: number;
  readonly acquireUs: LatencySummary;
  readonly waitUs: LatencySummary;
  /** Shortest round trip to each server, measured before the run. Null if the server did not reply. */
  readonly roundTripsUs: readonly (number | null)[];
  /** Maximum error in ms of the clock synchronisation between this machine and the other machines. */
  readonly clockErrorMs: number;
}

/** The lock, the servers and the load that a run was asked to measure, as they were really used. */
export interface RunSettings extends Hold {
  /** Name of the lock design with the options that the user has set, such as "redlock@quorum=all". */
  readonly strategy: string;
  readonly design: string;
  /** The user's file as a value for `--strategy`, and the variables of `--env`. Missing for a built-in lock. */
  readonly file?: string;
  readonly env?: readonly string[];
  /** The variables that `--env NAME=value` has set for the user's code. Missing if there are none. */
  readonly envValues?: Readonly<Record<string, string>>;
  /** The path of `--dotenv`. Missing without that option. */
  readonly dotenv?: string;
  readonly options: Options;
  readonly backend: BackendName;
  /** The Redis client. Null if the lock design does not use Redis. */
  readonly client: ClientName | null;
  readonly clientOptions: Readonly<Record<string, unknown>>;
  readonly topology: Topology;
  readonly retry: RetryPlan;
  readonly nodes: number;
  readonly persistence: Persistence | 'unknown';
  /**
   * How the servers store locks on disk, which decides whether locks survive a restart: "none", "fsync every second",
   * "fsync", "quorum fsync" or "unknown".
   */
  readonly durability: string;
  readonly isolate: Isolate;
  readonly holder: Holder;
  readonly workers: number;
  readonly contenders: number;
  readonly keys: number;
  readonly keyChoice: KeyChoice;
  readonly load: {
    readonly shape: string;
    /** Target request rate per second. If the rate rises during the run, this is the initial rate. */
    readonly targetHz: number | null;
    readonly achievedHz: number | null;
    /** The final request rate, if the rate rises during the run (`--rate 50..2000`). Missing otherwise. */
    readonly rampToHz?: number;
    /** A value for `--clients` that is enough for this load. Missing unless the run had too few clients. */
    readonly suggestedClients?: number;
    /** True if requests waited for an idle client, and more clients could have reached a higher rate. Else missing. */
    readonly mayLackClients?: true;
    /** The recorded names of the five hottest keys, by key number. Missing unless the run replayed a file. */
    readonly keyNames?: readonly string[];
  };
  /** Only set for `--load FILE`. */
  readonly replay?: Replay;
  readonly workload: string;
  readonly resource: ResourcePath;
  readonly fencing: Fencing;
  readonly latencyMs: readonly number[];
  readonly zones?: Zones;
  /**
   * Time in ms until the servers replace an unresponsive primary or leader. Missing if they never do, or if unknown.
   */
  readonly timerMs?: number;
  /** The lease in ms, or the shortest one if it varies between grants. */
  readonly ttlMs: number;
  /** The longest lease in ms. Missing unless the lease varies. */
  readonly longestLeaseMs?: number;
  /** The value of `--ttl` in ms, if the lock sets another lease. */
  readonly givenTtlMs?: number;
  readonly thinkMs: number;
  readonly waitMs: number;
  /** Number of successful acquires after which the measurement ended. Null if it ended after a fixed time. */
  readonly operations: number | null;
  /** Total measured time in ms. */
  readonly durationMs: number;
  readonly claims: Claims;
  /**
   * False if the lock was timed without following its commands, which a short round of their own has counted. Missing
   * in older results, whose uncontended times are up to 2.5 times as long.
   */
  readonly isWatched?: boolean;
  /** True if the other locks of this run were measured at the same time, on servers of their own. Default: false */
  readonly isConcurrent?: true;
}

/** The counts, times and events that a run recorded for one lock. */
export interface RunMeasurements {
  /**
   * The automatic warm-ups: the longest duration, their number, and how many ended before the speed was steady. Missing
   * if there were none.
   */
  readonly warmup?: { readonly longestMs: number; readonly count: number; readonly unsteady: number };
  readonly requests: Requests;
  /** Included in `waitUs` and in the metric `failed`, but not in the request counts. Missing if there were none. */
  readonly unsent?: UnsentRequests;
  /** The part of `requests` that began or ended during an outage, without the lock. Missing if there were none. */
  readonly lostInOutages?: Pick<Requests, 'gaveUp' | 'failed'>;
  /** Number of warm-up requests that waited through a whole round. They count only in `waitUs.max`. Missing if 0. */
  readonly starvedRequests?: number;
  /** The part of `starvedRequests` that never acquired the lock. They count as unfinished. Missing if 0. */
  readonly unservedRequests?: number;
  readonly cutOff?: CutOffClients;
  /** Only if an outage lasted until the end of a round, or no client acquired the lock in it. */
  readonly lastActivity?: LastActivity;
  /** Missing unless the lock has its own connections. It has no kinds if lockbench saw no command. */
  readonly profile?: CommandProfile;
  readonly excerpts?: readonly Excerpt[];
  /** Only for an adapter, and only if a request hung, failed, or waited far longer than its round trips. */
  readonly request?: RequestTimeline;
  /** The number of jobs, if none ran together with another although the load asked for that on different keys. */
  readonly serialJobs?: number;
  /** Number of jobs that had to stop because their lease expired. Missing if there were none. */
  readonly cutShortJobs?: number;
  /** Number of jobs that stopped at the end of a lease that lockbench had only assumed. Missing if there were none. */
  readonly assumedLeaseStops?: number;
  /** Number of jobs that were longer than their lease, and did not stop at its end. Missing if there were none. */
  readonly overrunJobs?: number;
  /** The longest job that began and ended within the measured time. Missing if all jobs have the same length. */
  readonly longestMeasuredJobMs?: number;
  /** The outages of all rounds. Null if they were not measured. */
  readonly outages: readonly MeasuredOutage[] | null;
  /** If `outages` is null: the long periods without an acquire, even if no client requested the lock. Else missing. */
  readonly estimatedOutages?: readonly MeasuredOutage[];
  readonly attempts: number;
  readonly tries: number;
  readonly grants: number;
  /** Number of successful acquires during the measurement. The throughput is calculated from this number. */
  readonly grantsInWindow: number;
  /**
   * Number of failed attempts to acquire the lock, by reason. If the lock threw errors, the reasons for those failures
   * are not known. Counts of 0 are then replaced with null, here and in the field `unknown`.
   */
  readonly refused: Readonly<Record<'busy' | 'tooLate' | 'unreachable', number | null>>;
  readonly cancelled: number;
  readonly unknown: number | null;
  readonly errors: Readonly<Record<string, number>>;
  readonly nodeFailures: readonly NodeFailure[];
  /** Every error, including those that were retried or ignored. */
  readonly errorTable: ErrorTable;
  readonly unreachable: readonly string[];
  /** Successful acquires per second. Null if the measurement did not run, or ended before the first one. */
  readonly throughputHz: number | null;
  /** Handoffs per second from one client to another. Null if `throughputHz` is null. */
  readonly handoffHz: number | null;
  /** Share of the handoffs that stayed within one worker and did not wait for a server. Missing if there were none. */
  readonly localHandoffShare?: number;
  /**
   * Commands per acquire and release during the measurement, including retries. Null if they were not counted, for
   * example because the lock has its own connections.
   */
  readonly commandsPerGrant: number | null;
  readonly roundTripsPerGrant: number | null;
  readonly fairness: {
    readonly jain: number | null;
    /**
     * Number of clients that others kept from the lock for longer than luck explains. Null if no client acquired the
     * lock, or if an overtaken client never did in a run that is too short to rule out luck.
     */
    readonly starved: number | null;
    /** The longest time in ms in which a client kept asking without acquiring the lock. Missing if it was not measured. */
    readonly longestStreakMs?: number;
    /**
     * Number of clients that waited while another client acquired the same key twice, or that gave up. Like `starved`,
     * it is the highest count of any set of workers. Null if it was not counted.
     */
    readonly overtaken: number | null;
    /**
     * Number of successful acquires per client, with one entry for each client and measurement interval. Null if it
     * was not recorded.
     */
    readonly grantsOf: readonly number[] | null;
    /**
     * Average waiting time of each client in microseconds, including failed requests. The order is the same as in
     * `grantsOf`. An entry is null if the client made no request during the measurement. The whole list is null if it
     * was not recorded.
     */
    readonly waitUsOf: readonly (number | null)[] | null;
  };
  /** Time from the planned start of a lock request to its result. Includes requests that did not acquire the lock. */
  readonly waitUs: LatencySummary;
  readonly latencyUs: Readonly<Record<Exclude<LatencyName, 'wait'>, LatencySummary>>;
  /**
   * Where the mean wait went. Missing for application tests, on several machines, and without complete records.
   */
  readonly waitBreakdown?: WaitBreakdown;
  /** The keys with clearly more requests than the rest, hottest first, and then the rest. Missing for an even load. */
  readonly hottestKeys?: readonly KeyResult[];
  /** Missing if no round has measured it. */
  readonly serverLoad?: ServerLoad;
  readonly backlog: { readonly peak: number; readonly dropped: number };
  readonly resources: Resources;
  readonly faults: readonly FaultRecord[];
  /** Number of reads and writes that the storage refused, because their fencing token was too old. Null if not counted. */
  readonly refusedOperations: number | null;
  /** Locks whose holder crashed: their number, and the longest time in ms that one of them blocked other clients. */
  readonly orphans: { readonly count: number; readonly longestMs: number };
  /**
   * Statistics of the periods in which no job ran although clients waited for the lock. Covers only the lock with the
   * longest total time. Ignores periods shorter than half a TTL. Null if there were no such periods.
   */
  readonly unheld: {
    readonly key: number;
    /** Total time in ms. */
    readonly ms: number;
    readonly gaps: number;
    readonly shortestMs: number;
    readonly longestMs: number;
    readonly waiting: number;
    /** Number of requests that waited for the lock for about one TTL or longer. */
    readonly leaseLongWaits: number;
  } | null;
  /** Unexpected events, such as a restart of a server. Each item is one line of text. */
  readonly incidents: readonly string[];
  /**
   * Measured values over time. The values come from one repetition of the benchmark, chosen in this order:
   * 1. the first repetition with a violation
   * 2. the first repetition with an unresponsive server
   * 3. the first repetition
   */
  readonly series: readonly SeriesPoint[];
  /** Start time and outages of the repetition that `series` shows. Missing if they were not recorded. */
  readonly course?: Course;
  /** The data points of all repetitions, concatenated. Missing with faults, with one repetition, or with over 720 points. */
  readonly joinedSeries?: readonly SeriesPoint[];
  readonly seriesRound: number;
  readonly repeats: readonly RepeatResult[];
  /** Throughput and latency without contention. Null if they were not measured. */
  readonly freeKey: FreeKey | null;
  /**
   * Median latency of an uncontended acquire under light load, in microseconds. Unlike `freeKey`, it includes no
   * queueing behind other clients. Null if it was not measured.
   */
  readonly freeLockUs: number | null;
  /**
   * Time breakdown of an application test. Each call that returns without an error counts in `grants`. Missing for a
   * lock.
   */
  readonly calls?: CallsLoad;
  /** Results for each client machine. Missing if all clients ran on one machine. */
  readonly machines?: readonly MachineResult[];
}

/** The checks, tests and limits that lockbench evaluated for one lock. */
export interface RunConclusions {
  /** Null if it was not measured. */
  readonly waitCheck: WaitCheck | null;
  /** The highest rate sustained during a ramp. Null if the ramp did not find the limit. Missing without a ramp. */
  readonly capacityHz?: number | null;
  /** Missing unless the lock was measured for at least 10 s in one round, at a constant load. */
  readonly soak?: Soak;
  readonly verdicts: readonly Verdict[];
  /** Result of the correctness test of a user's own lock. Missing for the locks that come with lockbench. */
  readonly lockTest?: LockTest;
  /**
   * Result of a short control run without any lock. The control run should show many violations. If it shows few, the
   * benchmark settings cannot detect a broken lock. Null if there was no control run.
   */
  readonly detectionPower: { readonly grants: number; readonly violationsPer1000: number } | null;
  /** True if any request found its key held. Null if the records do not tell. */
  readonly wasContended: boolean | null;
  /** The worst round under the fault `failover`. Missing without that fault. */
  readonly failover?: FailoverResult;
  /**
   * Result of the option `--trials`: the number of repetitions, and the number of repetitions in which the lock failed.
   * Null without this option.
   */
  readonly trials: { readonly count: number; readonly violated: number } | null;
  /**
   * Damage that the lock should have prevented, such as "units oversold". `costOnly` means that the damage is only
   * duplicate work. Null if the test cannot cause any damage.
   */
  readonly harm: { readonly words: string; readonly count: number; readonly costOnly: boolean } | null;
  /** Result of the late-release phase, in which some holders release after their lease has expired. Null if skipped. */
  readonly lateHolders: {
    readonly grants: number;
    /** Number of violations in this phase. */
    readonly violations: number;
    /** TTL of the locks in this test, in ms. Null if it was not recorded. */
    readonly ttlMs: number | null;
    /** The error that kept all clients from acquiring the lock. Missing if any acquire succeeded. */
    readonly error?: string;
  } | null;
  /** Missing unless the run compared application tests. */
  readonly appTest?: AppTest;
  readonly thresholds: readonly ThresholdResult[];
  /** Every metric by its threshold name, such as `wait.p99`. Times are in microseconds, and null is not measured. */
  readonly metrics?: Readonly<Record<string, number | null>>;
  /** The verdict that the reports show. Like `metrics`, it is added when the result is stored or printed. */
  readonly assessment?: RunAssessment;
}

/**
 * The result of one lock design. If the measurement was repeated, counts and latencies include all repetitions, and
 * rates are the median of the repetitions.
 */
export interface RunResult extends RunSettings, RunMeasurements, RunConclusions {}

/**
 * Compares the speed of the fastest lock with that of another lock. Speed is the throughput, except in the measurement
 * `free`, which compares uncontended acquire latency. The runs are interleaved, so that noise affects both locks.
 */
export interface Comparison {
  readonly measurement: Measurement['name'];
  readonly fastest: string;
  readonly other: string;
  /**
   * Speed of the fastest lock design divided by the speed of the other one, with the 95 % confidence interval. 3 means
   * three times as fast. Null if there is too little data.
   */
  readonly ratio: Readonly<Record<'estimate' | 'low' | 'high', number>> | null;
}

export interface Environment {
  readonly lockbench: string;
  readonly commit: string | null;
  /** The commit of the project in which lockbench ran, with `-dirty` if it had changes. Missing without a repository. */
  readonly projectCommit?: string;
  readonly node: string;
  readonly os: string;
  readonly cpu: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly servers: readonly {
    readonly name: string;
    readonly version: string;
    readonly mode: string;
    /** True if lockbench started the server in a container, whose network can add latency. */
    readonly isInContainer?: true;
    readonly settings: Readonly<Record<string, string>>;
  }[];
  readonly clients: Readonly<Record<string, string>>;
}

export interface Result {
  readonly schemaVersion: typeof resultSchemaVersion;
  readonly seed: number;
  /**
   * True if the run ended early, for example because it was interrupted or a worker crashed. The result then covers
   * only the time until this event.
   */
  readonly partial: boolean;
  /**
   * The reason why the option `--abort-on-fail` ended the run early. Null if the run was not ended early by this
   * option.
   */
  readonly endedEarly: string | null;
  readonly exitCode: number;
  readonly startedAt: string;
  readonly folder: string | null;
  readonly environment: Environment;
  /** The sentences of `recordedWarnings`, each after the label of its lock. */
  readonly warnings: readonly string[];
  /** The warnings that cannot be derived from `runs`, because they come from the plan or from the course of the run. */
  readonly recordedWarnings: readonly Warning[];
  /** The status and all warnings, for other programs. lockbench derives them again whenever it reads a result. */
  readonly assessment?: ResultAssessment;
  readonly runs: readonly RunResult[];
  /** Comparisons of the fastest lock design with each of the others. Empty if only one lock design was measured. */
  readonly comparisons: readonly Comparison[];
  /** The same for the p99 of the wait. `ratio` says how many times as long the other's is. */
  readonly tailComparisons: readonly Comparison[];
  /** Missing unless the run was compared with a stored one. */
  readonly baseline?: StoredBaseline;
  /** The bugs that the simulation found in locks or files that were not measured. Missing if there are none. */
  readonly unmeasuredBugs?: readonly { readonly strategy: string; readonly findings: readonly LockFinding[] }[];
}

export interface StoredHistograms {
  readonly strategy: string;
  readonly round: number;
  readonly unit: 'ns';
  /** Start of this time window, in ms since the start of the first time window. Both times are null if unknown. */
  readonly startMs: number | null;
  readonly durationMs: number | null;
  readonly histograms: Readonly<Record<LatencyName, EncodedHistogram>>;
  /** Uncontended acquire latencies. Only in the first entry of a lock, and only if they were measured. */
  readonly freeKey?: EncodedHistogram;
}

export interface EncodedHistogram {
  readonly sumNs: number;
  readonly maxNs: number;
  /**
   * The latencies as a compressed HdrHistogram in base64. The sum and the maximum are stored separately, because the
   * histogram rounds its values.
   */
  readonly hdr: string;
}
