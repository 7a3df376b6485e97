/**
 * A plan holds all settings of a benchmark run, including defaults. It is stored as `plan.json`, so that the run can be
 * repeated. It contains no passwords.
 */
import type {
  Claims,
  ClientName,
  Endpoint,
  BackendName,
  OwnLease,
  Persistence,
  RedisKeys,
  Topology,
} from './design.js';
import type { FaultPlan } from './fault.js';
import type { Options } from './options.js';

export const planSchemaVersion = 2;

export type ServersKind = 'auto' | 'process' | 'container' | 'external';
/**
 * Whether a job stops when its lease ends.
 * - auto: a job that is too long for its lease keeps working. A job that only a stall or a fault made late stops
 * - guarded: every job stops
 * - naive: no job stops
 */
export type Holder = 'auto' | 'guarded' | 'naive';
export type Isolate = 'thread' | 'process';
/**
 * Where the data that the lock protects is stored.
 * - none: there is no such data
 * - memory: in memory that all workers share, which is fastest
 * - server: in a separate process, which records the order of all reads and writes
 */
export type ResourcePath = 'none' | 'memory' | 'server';
/**
 * How the storage protects its data against a client that has lost the lock.
 * - off: no protection
 * - writes, reads+writes: the storage rejects these operations if their fencing token is too old
 * - unique: the storage rejects duplicate work, like a unique key in a database
 */
export type Fencing = 'off' | 'writes' | 'reads+writes' | 'unique';
/**
 * How clients choose one of several locks.
 * - hot: 90 % of the requests are for the first lock, the others for a random lock
 * - uniform: every request is for a random lock
 * - zipf: a few locks are requested much more often than the others (Zipf distribution)
 * - own: each client has a lock of its own, so nobody has to wait
 * - recorded: the file of `--load FILE` names the key of each request
 */
export type KeyChoice = 'hot' | 'uniform' | 'zipf' | 'own' | 'recorded';

/** The moment of a request that the times of a log record. */
export type LoggedMoment = 'requested' | 'acquired' | 'released';

/** The file of `--load FILE`, and the part of it that a run replays. */
export interface Replay {
  /** The absolute path. */
  readonly file: string;
  readonly sha256: string;
  /** The time, the key and the duration, as `--columns` names them. Empty for a file without a header or that option. */
  readonly columns: readonly string[];
  /** Default: requested */
  readonly moment?: LoggedMoment;
  readonly waitColumn?: string;
  /** What the log says about the replayed part. Missing if it has no waits. */
  readonly recorded?: {
    readonly waitMs: Readonly<Record<'mean' | 'p50' | 'p90' | 'p99' | 'max', number>>;
    /** The waits in ms at the percentiles of a latency chart, which has `pointsPerNine`. Missing in older results. */
    readonly curveMs?: readonly number[];
    /** The number of requests without a duration. Null if the log has no durations. */
    readonly gaveUp: number | null;
  };
  readonly fileRequests: number;
  /** The index of the part's first request, among all requests in time order. */
  readonly firstRequest: number;
  readonly requests: number;
  /** The time of the part's first request, as the file spells it. */
  readonly startsAt: string;
  /** The recorded length of the part in ms. */
  readonly lengthMs: number;
  /** The recorded mean rate of the part, per second. */
  readonly recordedHz: number;
  /** The rate of the run, as a multiple of `recordedHz`. */
  readonly speed: number;
  readonly hasDurations: boolean;
  /** True if the file has only whole seconds, and the requests of each second were spread over it. */
  readonly isSpread: boolean;
  /** The number of lines of a JSON log that are not requests. Default: 0 */
  readonly skippedLines?: number;
  /** The most frequent messages of the skipped lines that have a key, without what may be secret. */
  readonly skippedMessages?: readonly { readonly message: string; readonly lines: number }[];
  /** True if the last line of a JSON log was incomplete, and skipped. Default: false */
  readonly isCutOff?: boolean;
  /** The texts of `--where`, the number of rows that they leave out, and those of them that match no row. */
  readonly where?: {
    readonly conditions: readonly string[];
    readonly leftOut: number;
    readonly unmatched: readonly string[];
  };
  /** The largest share that one key has of the time of all jobs, from 0 to 1. */
  readonly busiestKeyShare: number;
  /** The recorded names of the five most frequent keys, by key number. */
  readonly keyNames: readonly string[];
}

/**
 * How long clients wait before they request a busy lock again.
 * - full-jitter: a random delay, whose upper limit doubles after each attempt, from `minMs` to `maxMs`
 * - uniform: a random delay from `minMs` to `maxMs`
 * - fixed: always `minMs`
 */
export interface RetryPlan {
  readonly kind: 'full-jitter' | 'uniform' | 'fixed';
  readonly minMs: number;
  readonly maxMs: number;
  /** Maximum number of retries. Null if clients retry until the time limit `waitMs`. */
  readonly limit: number | null;
  /**
   * True if lockbench does not retry around a lock that waits or retries by itself. Set for an adapter, unless the user
   * has passed `--retry` or `--retries`.
   */
  readonly onlyIfSingleAttempt?: true;
  /** True if lockbench adds no retries, because the lock waits or retries by itself with another setting of the sweep. */
  readonly isLeftToLock?: true;
}

/** Distribution of hold times. Each pair is a quantile from 0 to 1, and the hold time in ms at that quantile. */
export type HoldSpread = readonly (readonly [share: number, ms: number])[];

/** How long clients hold the lock. */
export interface Hold {
  /** Hold time in ms. With `holdSpread`, this is the mean. */
  readonly holdMs: number;
  /** Missing if all jobs have the same length. */
  readonly holdSpread?: HoldSpread;
}

/** The default of `--ttl`, in ms. */
export const defaultTtlMs = 2000;

/** The default of `--retry`. The generated locks poll in the same way. */
export const defaultRetry: RetryPlan = { kind: 'uniform', minMs: 10, maxMs: 30, limit: null };
export const meanRetryMs = (defaultRetry.minMs + defaultRetry.maxMs) / 2;

/** The policy that `--retry full-jitter` means without times. */
export const usualBackoff: RetryPlan = { kind: 'full-jitter', minMs: 5, maxMs: 500, limit: null };

/** Addresses of servers that the user has started. lockbench starts all other servers itself. */
export type Addresses<E extends Endpoint = Endpoint> = Readonly<Partial<Record<BackendName, readonly E[]>>>;

export interface StrategyPlan {
  /**
   * Name of the lock in reports, with the options that the user has set, such as "redlock@quorum=all". Unique within
   * one run.
   */
  readonly label: string;
  readonly name: string;
  /** Path of the file with the lock, if the user has written the lock. Null for locks that come with lockbench. */
  readonly file: string | null;
  /**
   * The git revision from which the lock's source file was loaded. `file` is the path of that file in the work tree.
   * Missing if the lock was not loaded from git.
   */
  readonly revision?: { readonly name: string; readonly commit: string; readonly file: string };
  /**
   * Names of the environment variables that pass the server addresses to a user's lock, such as `REDIS_URL`. Missing if
   * the file does not export a `LockModule`.
   */
  readonly env?: readonly string[];
  /** True if the options give one server to an adapter that would get several by default. Otherwise missing. */
  readonly isLimitedToOneServer?: true;
  /** Path of the SQL file that creates the tables of a user's lock. Missing if there is none. */
  readonly sql?: string;
  /** Names of the known problems that the user allows with `--accept`. Missing if there are none. */
  readonly accepted?: readonly string[];
  /** The `--ttl` in ms that the user gave for an adapter. Missing if the run uses the default. */
  readonly explicitTtlMs?: number;
  /** True if the user has typed a threshold on `failed` for this adapter. A stored plan does not count. */
  readonly limitsFailed?: true;
  /** The leases that the test of an adapter has observed, if they are not its TTLs. */
  readonly leases?: readonly OwnLease[];
  /** The environment variables for each server, if the file is an application test. Missing for a lock. */
  readonly calls?: Readonly<Record<'redis' | 'postgres', readonly string[]>>;
  readonly options: Options;
  /** The timeouts in ms that lockbench has raised to fit `--zones`, by option. Missing without zones. */
  readonly raisedMs?: Readonly<Record<string, number>>;
  readonly backend: BackendName;
  /** Name of the npm package if the lock comes from a published library. Otherwise null. */
  readonly library: string | null;
  /** The Redis client. Null if the lock design does not use Redis. */
  readonly client: ClientName | null;
  readonly topology: Topology;
  readonly retry: RetryPlan;
  /** Which operations the storage refuses if the fencing token of this lock is too old. */
  readonly fencing: Fencing;
  readonly claims: Claims;
  readonly leastTtlMs: number;
  readonly redisKeys: RedisKeys;
  /** The variables that `--env NAME=value` sets for the user's code. Default: none */
  readonly envValues?: Readonly<Record<string, string>> | undefined;
  /** The absolute path of `--dotenv`. Its values are never stored. Default: none */
  readonly dotenv?: string | undefined;
}

/**
 * One phase of a benchmark. All locks run through the same phases.
 * - free: each client has a lock of its own, so there is no contention
 * - hot: all clients compete for the same lock
 * - late: some holders release their lock only after the lease has expired
 * - chosen: the load that the user's options describe
 */
export interface Measurement {
  readonly name: 'free' | 'hot' | 'late' | 'chosen';
  /** The measured time of one round, in ms. */
  readonly windowMs: number;
  /** Number of rounds that each lock gets with each set of workers. */
  readonly windows: number;
  /** Further rounds are added until each lock has this many samples for a threshold. Default: 0 */
  readonly leastSamples?: number;
  /** Only for the one long round of a load that mostly waits: the time in ms in which its queue forms. */
  readonly queueWarmupMs?: number;
  /** True if all locks have this round at the same time, each on its own servers. Default: they take turns */
  readonly isConcurrent?: true;
  /** Number of sets of workers that measure this phase. */
  readonly generations: number;
  readonly settings: Partial<
    Pick<
      Plan,
      | 'keys'
      | 'keyChoice'
      | 'workload'
      | 'resource'
      | 'ttlMs'
      | 'waitMs'
      | 'holdMs'
      | 'thinkMs'
      | 'extendEveryMs'
      | 'lateEvery'
    >
  >;
}

export interface Plan extends Hold {
  readonly schemaVersion: typeof planSchemaVersion;
  /** Seed for all random choices, an unsigned 32-bit integer. Runs with the same seed make the same choices. */
  readonly seed: number;
  readonly strategies: readonly StrategyPlan[];
  readonly repeat: number;
  /** True if the run is repeated to find out how often the lock fails. */
  readonly trials: boolean;

  readonly servers: ServersKind;
  readonly image: string;
  readonly persistence: Persistence;
  /** Replaces `persistence` for PostgreSQL. Only a comparison of application tests without `--persistence` sets it. */
  readonly postgresPersistence?: Persistence;
  /** Set if the run compares application tests. One step of `--rate max` can then still have only one of them. */
  readonly comparesApps?: true;
  readonly external: Addresses;
  readonly keyPrefix: string;

  readonly isolate: Isolate;
  /** Number of machines that the workers run on. Missing if all workers run on this machine. */
  readonly machines?: number;
  /** Number of workers on all machines together. */
  readonly workers: number;
  readonly contenders: number;
  readonly keys: number;
  readonly keyChoice: KeyChoice;
  readonly workload: string;
  readonly resource: ResourcePath;
  readonly fencing: Fencing;
  readonly holder: Holder;

  readonly load: string;
  /** Only set for `--load FILE`. `load` is then "replay". */
  readonly replay?: Replay;
  /**
   * Number of new operations per second, for all workers together. Null if each client starts its next operation when
   * its previous operation has finished.
   */
  readonly rateHz: number | null;
  /** The final request rate, if the rate rises from `rateHz` during the run. Missing if the rate is constant. */
  readonly rampToHz?: number;
  /** Total measured time in ms for each lock design. */
  readonly durationMs: number;
  /**
   * If set, `durationMs` is an upper limit: the run ends once it is clear whether the lock recovers from the failover.
   */
  readonly endsWhenDecided?: true;
  /** If set, `durationMs` is a default, which grows for an adapter whose lease is longer than `ttlMs`. */
  readonly extendsForLease?: true;
  /** The phases of the run. */
  readonly measurements: readonly Measurement[];
  /**
   * Number of sets of workers. The speed of workers varies slightly between starts, so more
   * sets give more reliable results.
   */
  readonly generations: number;
  readonly warmupMs: number;
  /** If set, new workers warm up with uncontended acquires until their speed is steady, for at most this many ms. */
  readonly steadyLimitMs?: number;
  /** The measurement ends after this many successful acquires. Null if it ends after `durationMs`. */
  readonly operations: number | null;

  readonly ttlMs: number;
  readonly thinkMs: number;
  readonly waitMs: number;
  /** Interval in ms at which holders renew their lease. Null if leases are not renewed. */
  readonly extendEveryMs: number | null;
  /**
   * Makes every nth holder release its lock after the lease has expired. For example, 4 means every fourth holder. Null
   * if all holders release their locks in time.
   */
  readonly lateEvery: number | null;
  /**
   * Maximum number of times that a holder renews its lease. If the lock design has a limit of its own, that limit
   * applies instead.
   */
  readonly maxExtensions: number;

  /**
   * Simulated network round-trip time in ms, one value for each server. If there are more servers than values, the last
   * value applies to the remaining servers. Empty if no latency is simulated.
   */
  readonly latencyMs: readonly number[];
  /** Round trip in ms from the clients to each zone. Missing without zones. */
  readonly zonesMs?: readonly number[];
  readonly faults: readonly FaultPlan[];
  readonly thresholds: readonly ThresholdPlan[];
  readonly abortOnFail: boolean;
}

export const thresholdOperators = ['<', '<=', '>', '>=', '==', '!='] as const;
export type ThresholdOperator = (typeof thresholdOperators)[number];

/**
 * The unit of a measured value.
 * - us: microseconds
 * - hz: per second
 * - count: a number of events
 * - ratio: a share from 0 to 1
 * - bytes: an amount of memory
 * - number: any other number
 */
export type MetricUnit = 'us' | 'hz' | 'count' | 'ratio' | 'number' | 'bytes';

/** A condition for a measured value, such as `redlock:wait.p99<5ms`. If the condition is not met, the run fails. */
export interface ThresholdPlan {
  readonly text: string;
  /** Name of the lock design that the condition applies to. Null if the condition applies to all lock designs. */
  readonly strategy: string | null;
  /** The call of an app that the condition applies to. Default: all calls together */
  readonly call?: string;
  readonly metric: string;
  readonly operator: ThresholdOperator;
  readonly limit: number;
  readonly unit: MetricUnit;
}

export interface ThresholdResult extends Omit<ThresholdPlan, 'strategy'> {
  /** The measured value, in `unit`. Null if there is no measured value. The condition then counts as not met. */
  readonly observed: number | null;
  readonly ok: boolean;
  /** The reason why there is no measured value. Empty if there is one. */
  readonly why: string;
  /** True if the measured value meets the limit, but open requests could exceed it, or no violation could show. */
  readonly isUnconfirmed?: true;
  /** True if the load could not have shown a violation, so that only the simulation has tested the limit. */
  readonly isSimulated?: true;
  /** True if `observed` is the maximum, because the percentile has too few samples. */
  readonly isUpperBound?: true;
  /** Set if the percentile has too few samples, and `observed` is this lower one, which already exceeds the limit. */
  readonly lowerPercentile?: string;
  /** Set if the measured value meets the limit, but none of the long jobs that could exceed it has run. */
  readonly missingJobs?: { readonly leastMs: number; readonly neededDurationMs: number };
  /** Set if the run ended before the lease of a crashed or stalled holder. A run of this many ms would outlast it. */
  readonly neededDurationMs?: number;
}
