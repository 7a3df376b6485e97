/**
 * The result of a run, as printed by `--format json` and stored in `summary.json`. Other programs read this format. If
 * the meaning of a field changes, increase `resultSchemaVersion`.
 */
import type { Verdict } from './check.js';
import type { LockTest } from './lock-test.js';
import type { Options } from './options.js';
import type { Claims, ClientName, BackendName, Persistence, Topology } from './design.js';
import type { FaultRecord } from './fault.js';
import type { FailureCode } from './redis.js';
import type {
  Fencing,
  Holder,
  Isolate,
  KeyChoice,
  Measurement,
  ResourcePath,
  RetryPlan,
  ThresholdResult,
} from './plan.js';

export const resultSchemaVersion = 2;

/** Latencies in microseconds. A percentile is null if there are too few samples. */
export interface LatencySummary {
  readonly count: number;
  readonly mean: number | null;
  readonly p50: number | null;
  readonly p90: number | null;
  readonly p99: number | null;
  readonly p999: number | null;
  readonly max: number | null;
}

/**
 * Names of the measured times.
 * - acquire: the attempt that got the lock, without earlier attempts
 * - release, extend: one release of a lock, or one extension of a lease
 * - service: from the first attempt to the result, with all retries
 * - response: like `service`, but from the planned start
 * - sendDelay: from the planned start to the actual start
 * - wait: like `response`, but includes requests that waited during the whole measurement
 */
export const latencyNames = ['acquire', 'release', 'extend', 'service', 'response', 'sendDelay', 'wait'] as const;
export type LatencyName = (typeof latencyNames)[number];

export interface SeriesPoint {
  /** End of the time interval that this point describes, in ms since the start of the measurement. */
  readonly tMs: number;
  readonly grants: number;
  /** Requests per second that `--rate` asks for. Missing without this option. */
  readonly wantedHz?: number;
  /** Requests that ended without the lock. Missing in results of older versions, like all optional fields below. */
  readonly failed?: number;
  /** Commands that failed, and errors that the lock threw. */
  readonly errors?: number;
  /** Percentiles of the response time. If one point has too few samples, several points in a row share the value. */
  readonly p50Us: number | null;
  readonly p90Us?: number | null;
  readonly p99Us: number | null;
  readonly limitedBy?: Resources['limitedBy'];
  readonly violations: number;
  /**
   * Time of the first violation in this interval, in ms since the start of the measurement. Null if there was no
   * violation.
   */
  readonly violationMs: number | null;
}

/** A time in which no client got a lock. Its times count from the start of the measurement. */
export interface Outage {
  readonly fromMs: number;
  readonly untilMs: number;
  /** Names of the servers that did not answer lockbench either. They are not asked in runs with faults. */
  readonly silentServers: readonly string[];
}

/** The place in a ramp from which on a threshold fails. */
export interface RampLimit {
  readonly threshold: string;
  readonly atMs: number;
  readonly rateHz: number;
  /** The first value that fails, in us. */
  readonly observed: number;
}

/** The times of the events in one measurement. */
export interface Course {
  /** Time of day at its start, in ISO 8601. */
  readonly startedAt: string;
  readonly outages: readonly Outage[];
  readonly limits: readonly RampLimit[];
}

export interface NodeFailure {
  readonly node: number;
  readonly code: FailureCode;
  readonly count: number;
  /** Error message of the server. Missing if the server did not answer. */
  readonly message?: string;
}

export interface Resources {
  readonly limitedBy: 'generator' | 'server' | 'machine' | 'lock' | 'unknown';
  /** CPU time in microseconds that the workers used for each granted lock. */
  readonly generatorUsPerCycle: number | null;
  readonly serverUsPerCycle: number | null;
  readonly machineBusyRatio: number | null;
  /**
   * Share of the measured time in which a server or a worker had to wait for a CPU core, from 0 to 1. If several had to
   * wait, the value is the largest share.
   */
  readonly runQueueWaitRatio: number | null;
  readonly eventLoopUtilisation: number | null;
  readonly eventLoopDelayUsP99: number | null;
  /**
   * CPU time that was used to start operations at their planned times, as a share of one CPU core. Null if operations
   * have no planned times, or if the CPU time was not measured.
   */
  readonly pacerCpuRatio: number | null;
}

export interface RepeatResult {
  readonly round: number;
  readonly throughputHz: number;
  readonly handoffHz: number;
  readonly waitUs: LatencySummary;
  readonly acquireUs: LatencySummary;
  readonly violations: number;
}

export interface FreeKey {
  /** Null if the measurement was so short that clients got their locks only after it. */
  readonly throughputHz: number | null;
  readonly acquireUs: LatencySummary;
  readonly releaseUs: LatencySummary;
  readonly grants: number;
  readonly failed: number;
  readonly commandsPerGrant: number | null;
  readonly roundTripsPerGrant: number | null;
  readonly windows: readonly {
    readonly generation: number;
    readonly throughputHz: number;
    readonly acquireP50Us: number | null;
  }[];
  /**
   * Time in ms for which lockbench was stopped during this measurement, so that the rate is too low. Missing if it was
   * not stopped.
   */
  readonly standstillMs?: number;
}

/** Measurements of the clients on one machine. The round trip shows whether the network is slow, and not the lock. */
export interface MachineResult {
  readonly name: string;
  readonly throughputHz: number;
  readonly acquireUs: LatencySummary;
  readonly waitUs: LatencySummary;
  /** Shortest round trip to each server, measured before the run. Null if the server did not answer. */
  readonly roundTripsUs: readonly (number | null)[];
  /** Maximum error in ms with which the clock of this machine was set to that of the others. */
  readonly clockErrorMs: number;
}

/**
 * The result of one lock design. If the measurement was repeated, counts and latencies include all repetitions, and
 * rates are the median of the repetitions.
 */
export interface RunResult {
  /** Name of the lock design with the options that the user has set, such as "redlock@quorum=all". */
  readonly strategy: string;
  readonly design: string;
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
    /** In a ramp, this is the first rate. */
    readonly targetHz: number | null;
    readonly achievedHz: number | null;
    /** The last rate of a ramp. Missing in all other runs. */
    readonly rampToHz?: number;
  };
  readonly workload: string;
  readonly resource: ResourcePath;
  readonly fencing: Fencing;
  readonly latencyMs: readonly number[];
  readonly ttlMs: number;
  readonly holdMs: number;
  readonly thinkMs: number;
  readonly waitMs: number;
  /** Number of granted locks after which the measurement ended. Null if the measurement ended after a fixed time. */
  readonly operations: number | null;
  /** Total measured time in ms. */
  readonly durationMs: number;

  readonly attempts: number;
  readonly tries: number;
  readonly grants: number;
  /** Number of locks that were granted during the measurement. The throughput is calculated from this number. */
  readonly grantsInWindow: number;
  /**
   * Number of attempts that failed for each reason. Null instead of 0 if attempts ended with an error of the lock, because
   * such an error does not say why the attempt failed. The same applies to `unknown`.
   */
  readonly refused: Readonly<Record<'busy' | 'tooLate' | 'unreachable', number | null>>;
  readonly cancelled: number;
  readonly unknown: number | null;
  readonly errors: Readonly<Record<string, number>>;
  readonly nodeFailures: readonly NodeFailure[];

  readonly claims: Claims;
  readonly unreachable: readonly string[];

  /** Null if the run ended before this measurement, or if clients got their locks only after it. */
  readonly throughputHz: number | null;
  /** How often per second the lock was passed from one contender to another. Null if `throughputHz` is null. */
  readonly handoffHz: number | null;
  /** Null if the commands were not counted, for example because the lock has its own connections. */
  readonly commandsPerGrant: number | null;
  readonly roundTripsPerGrant: number | null;
  readonly fairness: {
    readonly jain: number | null;
    /** Number of clients that never got the lock while others did. Null if no client got it. */
    readonly starved: number | null;
    /**
     * Number of locks that each client got. Each round adds one number for each client. Missing in results of older
     * versions.
     */
    readonly grantsOf?: readonly number[];
    /**
     * Average time in us that each client waited for the lock, in the same order as `grantsOf`. Includes requests that
     * did not get the lock. Null if the client made no measured request. Missing in results of older versions.
     */
    readonly waitUsOf?: readonly (number | null)[];
  };
  /** Time from the planned start of a lock request to its result. Includes requests that did not get the lock. */
  readonly waitUs: LatencySummary;
  readonly latencyUs: Readonly<Record<Exclude<LatencyName, 'wait'>, LatencySummary>>;
  readonly backlog: { readonly peak: number; readonly dropped: number };
  readonly resources: Resources;
  readonly verdicts: readonly Verdict[];
  /** Result of the test of a lock from the user's own file. Missing for all other locks. */
  readonly lockTest?: LockTest;
  /**
   * Result of a short test with the same settings but without any lock. If `violationsPer1000` is low, these settings
   * cannot show that a lock is broken. Null if this test was not run.
   */
  readonly detectionPower: { readonly grants: number; readonly violationsPer1000: number } | null;
  readonly faults: readonly FaultRecord[];
  /**
   * Result of the option `--trials`: the number of repetitions, and the number of repetitions in which the lock failed.
   * Null without this option.
   */
  readonly trials: { readonly count: number; readonly violated: number } | null;
  /**
   * Damage that the lock should have prevented, such as "units oversold". If `costOnly` is true, the only damage is
   * that work was done twice. Null if the test cannot cause any damage.
   */
  readonly harm: { readonly words: string; readonly count: number; readonly costOnly: boolean } | null;
  /** Number of reads and writes that the storage refused, because their fencing token was too old. */
  readonly refusedOperations: number;
  /**
   * Number of locks whose holder crashed. `longestMs` is the longest time in ms for which such a lock blocked other
   * contenders.
   */
  readonly orphans: { readonly count: number; readonly longestMs: number };
  /**
   * Periods in which a lock was free although contenders waited for it. Periods shorter than half a TTL are ignored.
   * The values describe the lock with the longest total time. Null if there were no such periods.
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
   * Measured values over time. If the measurement was repeated, the values are from the first repetition with a
   * violation, or else with a server that did not answer, or else from the first one.
   */
  readonly series: readonly SeriesPoint[];
  /** Describes the same repetition as `series`. Missing in results of older versions. */
  readonly course?: Course;
  /** The points of all repetitions in a row. Missing unless each one is too short for a chart. */
  readonly joinedSeries?: readonly SeriesPoint[];
  readonly seriesRound: number;
  readonly repeats: readonly RepeatResult[];
  /** Speed of a lock that no other contender wants. Null if this was not measured. */
  readonly freeKey: FreeKey | null;
  /**
   * Number of granted locks in the test in which some holders release their lock too late. Null if this test was not
   * run.
   */
  readonly lateHolders: {
    readonly grants: number;
    /** TTL of the locks in this test, in ms. Missing in results of older versions. */
    readonly ttlMs?: number;
    /** The error that stopped all clients from getting the lock. Missing if a client got it. */
    readonly error?: string;
  } | null;
  /** Missing if all clients ran on one machine. */
  readonly machines?: readonly MachineResult[];
  readonly thresholds: readonly ThresholdResult[];
}

/**
 * Compares the speed of the fastest lock design with the speed of another one: the time to get a free lock in the
 * measurement `free`, and the throughput in all others. Both were measured alternately, so that disturbances of the
 * machine affected both.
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
  readonly node: string;
  readonly os: string;
  readonly cpu: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly servers: readonly {
    readonly name: string;
    readonly version: string;
    readonly mode: string;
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
  readonly warnings: readonly string[];
  readonly runs: readonly RunResult[];
  /** Comparisons of the fastest lock design with each of the others. Empty if only one lock design was measured. */
  readonly comparisons: readonly Comparison[];
}

export interface StoredHistograms {
  readonly strategy: string;
  readonly round: number;
  readonly unit: 'ns';
  /**
   * Start of the time window in which these latencies were measured, in ms since the start of the first time window.
   */
  readonly startMs: number;
  readonly durationMs: number;
  readonly histograms: Readonly<Record<LatencyName, EncodedHistogram>>;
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
