import type { UnservedSpan } from '../record/unserved-spans.js';
import type {
  AffectedContender,
  Backlog,
  ContenderAction,
  ErrorData,
  ErrorTable,
  FaultEvent,
  FreeKey,
  Measurement,
  NodeFailure,
  TestedLock,
  Wait,
  ReplayedRequests,
} from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { TrafficSample } from '../record/traffic.js';
import type { Frame } from '../record/frame.js';
import type { SharedBuffers } from '../record/shared.js';
import type { ResourceAddress } from '../workloads/resource/frames.js';
import type { FailedSpan } from '../record/failure-log.js';
import type { KeyRequests } from '../record/key-log.js';
import type { LoggedRequests } from '../record/request-log.js';
import type { UnsentRequests } from './open-schedule.js';
import type { Period } from '../../base/starvation.js';
import type { LeaseReading } from '../../rules/own-lease.js';
import type { WorkerPlan } from '../../rules/round-plan.js';
import type { WorkerActivity } from './activity-watch.js';
import type { WriterEnd } from '../record/history-writer.js';
import type { RequestTimeline } from '../../contract/traffic.js';

/** The plug-ins that a worker needs. The worker loads them when it starts, before it gets its first task. */
export interface WorkerPlugins {
  readonly strategy: Pick<
    TestedLock,
    'name' | 'file' | 'env' | 'envValues' | 'dotenv' | 'calls' | 'topology' | 'backend' | 'library' | 'client'
  >;
  readonly load: string;
  readonly workload: string;
}

export interface WorkerTask {
  readonly index: number;
  readonly plan: WorkerPlan;
  /** The requests of `--load FILE`, for all workers. Missing for any other load. */
  readonly recorded?: ReplayedRequests;
  readonly strategy: TestedLock;
  readonly endpoints: readonly NodeEndpoint[];
  readonly shared: SharedBuffers;
  /** File for the recorded lock operations. Null if they are not recorded. */
  readonly historyFile: string | null;
  /** Address of the process that keeps the protected data. Null if there is no such process. */
  readonly resource: ResourceAddress | null;
  /** File for the recorded commands and answers of the servers. Null if they are not recorded. */
  readonly traceFile: string | null;
  /** File for the console output of the user's lock code. Null for a remote worker, which prints to standard error. */
  readonly logFile: string | null;
  /** True if an injected fault changes the speed of the clock that the lock implementation sees. */
  readonly hasClientClock: boolean;
  /** Name of the measurement. It is part of the random seed, so each measurement uses different random numbers. */
  readonly measurement: Measurement['name'];
  readonly round: number;
  /** True if the worker follows neither the calls nor the commands, and the clients have no job. Default: false */
  readonly isUnwatched?: boolean;
  /** True if a later measurement needs a trace of the commands. */
  readonly isTracedLater?: boolean;
  /** See `RoundSpec.endsDuringFault`. */
  readonly endsDuringFault?: boolean;
  /** See `RoundSpec.mostContenders`. */
  readonly mostContenders?: number;
  /** See `RoundSpec.sampledKeys`. */
  readonly sampledKeys?: number;
  /** True if the worker shows on keys of its own whether its client works. Default: false */
  readonly probesOwnKeys?: boolean;
  /** True for the worker that connects after a failover. Its requests are not measured. Default: false */
  readonly isLate?: boolean;
  /** Makes the marks of hidden values equal in all workers. Never stored. Default: each worker has its own */
  readonly markSecret?: string;
}

export type ProcessTask = Omit<WorkerTask, 'shared'>;

export type WindowNs = readonly [openNs: number, closeNs: number];

export type ToWorker<Task = WorkerTask> =
  | { readonly kind: 'task'; readonly task: Task }
  /** Tells the worker that there are no more tasks. The worker then closes its connections and ends. */
  | { readonly kind: 'end' }
  | { readonly kind: 'go'; readonly windowNs: WindowNs }
  /**
   * Tells the worker that the start or end of the measurement has changed. Worker threads ignore this message, because
   * they read both times from shared memory.
   */
  | { readonly kind: 'window'; readonly windowNs: WindowNs }
  /** Tells the clients to start no new operations and to stop waiting for the lock. */
  | { readonly kind: 'stop' }
  /** Adds requests of a killed worker to the schedule of this one. */
  | { readonly kind: 'take-over'; readonly requests: UnsentRequests }
  | {
      readonly kind: 'arm';
      readonly id: number;
      /** All workers get this message, but only the one that takes this ticket injects the fault. */
      readonly ticket: string;
      readonly event: FaultEvent;
      readonly nth: number;
      readonly action: ContenderAction;
    }
  /** Cancels a scheduled fault injection. The worker answers 'disarmed', unless the fault has already been injected. */
  | { readonly kind: 'disarm'; readonly id: number }
  | { readonly kind: 'let-go'; readonly id: number }
  | { readonly kind: 'step-wall-clock'; readonly id: number; readonly byMs: number }
  | { readonly kind: 'set-clock-rate'; readonly id: number; readonly rate: number };

/** The client that a fault has hit, as reported by its worker. */
export type FaultTarget = Omit<AffectedContender, 'worker' | 'letGo' | 'over'>;

/** The end of a request for a key that only this worker uses. */
export interface Probed {
  readonly kind: 'probed';
  readonly atMs: number;
  readonly isGranted: boolean;
  readonly error: string | null;
}

export type FromWorker =
  | Probed
  | { readonly kind: 'ready'; readonly clientOptions: Readonly<Record<string, unknown>> }
  | { readonly kind: 'failed'; readonly error: ErrorData }
  /** The errors of a worker that an unhandled rejection is about to end. Its report will be lost. */
  | { readonly kind: 'last-errors'; readonly errorTable: ErrorTable }
  | { readonly kind: 'frame'; readonly frame: Frame }
  | { readonly kind: 'done'; readonly report: WorkerReport; readonly figures: Frame | null }
  | { readonly kind: 'caught'; readonly id: number; readonly hit: FaultTarget }
  | { readonly kind: 'disarmed'; readonly id: number }
  | { readonly kind: 'over'; readonly id: number; readonly stoodStillMs: number; readonly outcome: string }
  /** Last message of a worker process before it kills itself to simulate a crash. */
  | {
      readonly kind: 'crashed';
      /** Null in a closed loop. */
      readonly unsent: UnsentRequests | null;
      /** Number of 'take-over' messages that the worker has read. */
      readonly takeOvers: number;
      readonly id: number;
      readonly hit: FaultTarget;
      readonly report: WorkerReport;
      readonly figures: Frame | null;
    }
  | { readonly kind: 'stepped'; readonly id: number; readonly movedMs: number };

/** A client's first request in a round that did not acquire the lock. */
export interface MissedRequest {
  readonly client: number;
  readonly key: number;
  readonly startNs: number;
  /** False if the request was still waiting at the end of the measured time. */
  readonly hasFailed: boolean;
}

export interface WorkerReport extends WriterEnd {
  readonly requests: readonly LoggedRequests[];
  /** Missing for an even load. See `KeyLog`. */
  readonly keys?: readonly KeyRequests[];
  readonly missedRequests: readonly MissedRequest[];
  readonly unserved: readonly UnservedSpan[];
  readonly errors: Readonly<Record<string, number>>;
  readonly request?: RequestTimeline;
  readonly backlog: Backlog;
  /** Number of commands that the lock sent to the servers. Null if lockbench cannot observe the lock's connections. */
  readonly commands: number | null;
  readonly roundTrips: number | null;
  /** See `Reconnects`. Missing in an application test. */
  readonly reconnects?: number;
  /** Missing if the round was not watched, or the worker crashed. */
  readonly activity?: WorkerActivity;
  /** The traffic at the start and at the end of the measurement. Fewer samples if the worker missed them. */
  readonly traffic?: readonly TrafficSample[];
  /** The round trips of a free lock. Only the first worker counts them, in its first round. */
  readonly trips?: TripCounts;
  /** Only in a round with `sampledKeys`. */
  readonly leases?: readonly LeaseReading[];
  /** Number of updates of the protected data that the clients counted as successful, for each lock. */
  readonly expectedUpdates: readonly number[];
  readonly waits: readonly Wait[];
  readonly failures: readonly FailedSpan[];
  readonly eventLoopUtilisation: number;
  readonly eventLoopDelayUsP99: number | null;
  readonly eventLoopDelayMsMax: number | null;
  /** The longest time for which the worker was paused, for example by the operating system. */
  readonly standstillMs: number;
  /** The periods in which this worker got too little CPU time. Default: none */
  readonly starved?: readonly Period[];
  /** CPU time of this thread during the measurement. Null if the system does not report the CPU time. */
  readonly cpuNs: number | null;
  /** Time for which this thread waited for a CPU core during the measurement. */
  readonly queuedNs: number | null;
  /** CPU time of the timer thread that starts operations at a fixed rate. Null if the run has no such thread. */
  readonly pacerCpuNs: number | null;
  /** Number of releases that did not finish within their time limit. */
  readonly unsettled: number;
  /**
   * Number of clients whose acquire call was still pending at the end, because the lock does not support cancellation.
   */
  readonly stillWaiting: number;
  readonly nodeFailures: readonly NodeFailure[];
  readonly errorTable: ErrorTable;
  /** What the user's code wrote to stderr. It can contain secrets, so it is never stored. */
  readonly logLines: ErrorTable;
  /** Sentences about unhandled errors and hanging clients. */
  readonly remarks: readonly string[];
  /** See `Tally.lostToOthers`. */
  readonly lostToOthers: readonly number[];
  /** What the worker has counted about the calls of an app. Only `src/apps/` reads it. Missing for a lock. */
  readonly calls?: object;
}

/**
 * Connects a worker to the main thread. Worker threads and worker processes have different implementations of this
 * interface.
 */
export interface Port {
  send(message: FromWorker): void;
  /** Sends synchronously, so that the message arrives even if the process is killed immediately afterwards. */
  sendNow(message: FromWorker): void;
  /**
   * Returns the current counters of a worker process. Returns null in a worker thread, because its counters are in
   * shared memory.
   */
  currentCounters(): Frame | null;
  /** Blocks the whole worker for the given time, to simulate a long garbage collection. */
  block(ms: number): void;
  /** Kills the process of the worker. Null in a worker thread, because a single thread cannot be killed. */
  readonly killProcess: (() => never) | null;
}

const neverChanged = new Int32Array(new SharedArrayBuffer(4));

export function blockThread(ms: number): void {
  Atomics.wait(neverChanged, 0, 0, ms);
}

export type TripCounts = Partial<Pick<FreeKey, 'acquireWaits' | 'releaseWaits' | 'acquireRoundTrips'>>;

/** Returns whether a call to the lock had not returned when its worker stopped waiting for it. */
export const hasHungCalls = ({ stillWaiting, errors }: Pick<WorkerReport, 'stillWaiting' | 'errors'>): boolean =>
  stillWaiting > 0 || errors['HUNG'] !== undefined;
