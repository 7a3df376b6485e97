/** The data that all clients of one worker share. */
import type {
  AcquireRequest,
  Cancel,
  AdapterSession,
  AdapterEnv,
  LoadSpec,
  Workload,
  LockbenchError,
  Resource,
} from '../../contract/index.js';
import { after, nowMs, sleep } from '../../base/clock.js';
import { jobMsAt } from '../../rules/hold.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { wantedHz } from '../../rules/ramp.js';
import { seededRandom, tokenSource, type Random } from '../../base/random.js';
import { retryPolicy } from '../../base/retry.js';
import { marking } from '../../base/placeholders.js';
import { ConflictDetector } from '../record/cell.js';
import { HistoryWriter, type WriterEnd } from '../record/history-writer.js';
import { controlOf, windowIndex, workerColumns, type Control, type WorkerColumns } from '../record/shared.js';
import { KeyUsers } from '../record/key-users.js';
import { WaitLog } from '../record/waits.js';
import type { TraceRecorder } from './trace-recorder.js';
import { keyNames } from '../../rules/keys.js';
import type { WorkerTask } from './protocol.js';
import { currentErrors, ErrorLog } from './error-log.js';
import { renewedMsOf } from './job-fit.js';
import { Tally, type CallMix } from './tally.js';
import type { Triggers } from './triggers.js';
import { MemoryResource } from '../workloads/resource/memory.js';
import { connectResource } from '../workloads/resource/client.js';
import type { WorkerPlan } from '../../rules/round-plan.js';
import { mayHaveStalledSince } from './watch.js';
import { requestAt } from '../../rules/replay.js';
import type { ActivityWatch } from './activity-watch.js';
import type { Follower } from './follow/follower.js';

export interface WorkerContext {
  readonly plan: WorkerPlan;
  /** False in an unwatched round, where a client releases its lock at once. */
  readonly hasJobs: boolean;
  readonly nameOf: (key: number) => string;
  /** Returns the length of the next job in ms. Null if all jobs have the same length. */
  readonly nextJobMs: (() => number) | null;
  readonly request: AcquireRequest;
  readonly session: AdapterSession;
  readonly workload: Workload;
  readonly resource: WorkerResource;
  readonly cells: ConflictDetector;
  /** Null if an error of the lock never means that its key is busy. */
  readonly keyUsers: KeyUsers | null;
  readonly columns: WorkerColumns;
  readonly control: Control;
  readonly tally: Tally;
  readonly waits: WaitLog;
  readonly writer: Pick<HistoryWriter, 'add' | 'close' | 'closeNow'>;
  readonly triggers: Triggers;
  /** Records the commands that the lock strategy sends to Redis. Null in runs without faults. */
  readonly recorder: TraceRecorder | null;
  /** Number of updates of the protected data that the clients counted as successful, for each lock. */
  readonly expectedUpdates: number[];
  /** Maximum number of times that a client extends the same lease. Infinity if the lock enforces its own limit. */
  readonly maxExtensions: number;
  /** The time in ms that renewals can add to a lease. */
  readonly renewedMs: number;
  readonly mayHaveStalledSince: (ms: number) => boolean;
  /** Signals that the run ends. Clients then start no new operations. */
  readonly ending: Cancel;
  /** Signals that clients must stop waiting for the lock, and end their work inside the lock early. */
  readonly cancel: Cancel;
  /** See `Connection.watchActivity`. */
  readonly activity?: ActivityWatch | undefined;
  /** See `Connection.followRequests`. */
  readonly follower?: Follower | undefined;
  /** See `Connection.wasAnsweredSince`. */
  readonly wasAnsweredSince?: ((ns: number) => boolean) | undefined;
  /** See `Connection.hasLostServersSince`. */
  readonly hasLostServersSince?: ((ns: number) => boolean) | undefined;
}

type Parts = Pick<
  WorkerContext,
  | 'session'
  | 'resource'
  | 'triggers'
  | 'recorder'
  | 'ending'
  | 'cancel'
  | 'wasAnsweredSince'
  | 'hasLostServersSince'
  | 'activity'
  | 'follower'
>;

export async function openWorkerContext(
  task: WorkerTask,
  parts: Parts,
  lowestOpenNs: () => number,
  mix: CallMix | null = null,
): Promise<WorkerContext> {
  const { plan, shared, index } = task;
  const { ttlMs, givenTtlMs, waitMs } = plan;
  const columns = workerColumns(shared.workers[index]);
  const control = controlOf(shared);
  const random = randomOf(task, 'jobs');
  const { session, resource, triggers, recorder, ending, cancel } = parts;
  const ownLimit = task.strategy.options['maxExtensions'];
  const extensions = typeof ownLimit === 'number' ? ownLimit : plan.maxExtensions;
  const renewedMs = renewedMsOf(plan, task.strategy.claims, session.extend === undefined ? 0 : extensions);
  // The live check cannot tell which jobs stop. It counts an overlap after the end of a lease only if no job stops.
  const isEveryJobTooLong = jobMsAt(plan, 0) >= ttlMs + renewedMs;
  const mayStop = plan.holder === 'guarded' || (plan.holder === 'auto' && !isEveryJobTooLong);
  marking.secret = task.markSecret ?? marking.secret;
  currentErrors.log = new ErrorLog(plan.keyPrefix, [givenTtlMs ?? ttlMs, waitMs]);
  // List the fields explicitly, because objects that are created with the spread syntax (`...`) can be slower in V8.
  return {
    plan,
    hasJobs: task.isUnwatched !== true,
    session,
    resource,
    triggers,
    recorder,
    ending,
    cancel,
    wasAnsweredSince: parts.wasAnsweredSince,
    hasLostServersSince: parts.hasLostServersSince,
    activity: parts.activity,
    follower: parts.follower,
    mayHaveStalledSince,
    keyUsers: keyUsersOf(task),
    nameOf: keyNames(plan.keyPrefix),
    nextJobMs: plan.holdSpread === undefined ? null : () => jobMsAt(plan, random()),
    request: { ttlMs, waitMs, cancel, ...(givenTtlMs !== undefined && { givenTtlMs }) },
    workload: await loadPlugin<Workload>('workload', plan.workload),
    cells: new ConflictDetector(shared, mayStop),
    columns,
    control,
    tally: new Tally(plan, columns, control, mix, task.isLate !== true, currentErrors.log),
    waits: new WaitLog(),
    writer: task.historyFile === null ? noHistory : await HistoryWriter.open(task.historyFile, index, lowestOpenNs),
    maxExtensions: typeof ownLimit === 'number' ? Infinity : plan.maxExtensions,
    renewedMs,
    expectedUpdates: Array.from({ length: plan.keys }, () => 0),
  };
}

/** Built-in locks report a busy key as such. In the late-release phase, a lock may throw because it rejects the TTL. */
function keyUsersOf({ plan, strategy, shared, measurement, isUnwatched }: WorkerTask): KeyUsers | null {
  if (!strategy.file || isUnwatched || strategy.calls !== undefined || measurement === 'late') return null;
  // A worker process sees neither the clients of other workers, nor the keys that a crashed worker left behind.
  const sharesNoKeys = (plan.workers === 1 || plan.keyChoice === 'own') && plan.faults.length === 0;
  return new KeyUsers(shared, {
    seesAllClients: plan.isolate === 'thread' || sharesNoKeys,
    latencyMs: Math.max(0, ...plan.latencyMs, ...(plan.zonesMs ?? [])),
    leaseMs: Math.max(plan.ttlMs, strategy.handOverMs ?? 0),
    isKeptAfterJob: strategy.isKeptAfterJob === true,
  });
}

const nothingWritten: WriterEnd = { kept: [], problem: null, droppedRows: 0 };
const noHistory: WorkerContext['writer'] = {
  add: () => {},
  close: () => Promise.resolve(nothingWritten),
  closeNow: () => nothingWritten,
};

/**
 * Returns a seeded random number generator for one purpose, such as choosing keys. Each purpose has its own generator,
 * so the sequences do not affect each other.
 */
/** Returns the same numbers for every lock, so that all locks get the same arrivals, keys and jobs. */
export function randomOf({ plan, measurement, round, index }: WorkerTask, purpose: string): Random {
  return seededRandom(plan.seed, `${measurement} ${round}, worker ${index}, ${purpose}`);
}

export function loadSpec(task: WorkerTask, startMs: number, purpose: string): LoadSpec {
  const { plan, shared, recorded } = task;
  const { rateHz, thinkMs, workers } = plan;
  const openMs = controlOf(shared).window[windowIndex.openNs] / 1e6;
  const spec = { rateHz, thinkMs, workers, workerIndex: task.index, startMs, openMs, random: randomOf(task, purpose) };
  if (recorded !== undefined) return { ...spec, recorded: { atMs: recorded.atMs, endMs: plan.durationMs } };
  if (plan.rampToHz === undefined) return spec;
  return { ...spec, rampHz: (atMs) => wantedHz(plan, atMs - openMs, atMs - openMs)! };
}

export interface RecordedRequest {
  readonly key: number;
  /** Undefined if the file has no durations. */
  readonly jobMs: number | undefined;
}

/**
 * Returns a function that finds the recorded request with a start time, or null for an empty slot. The time identifies
 * the request, so that it keeps its key and its job if another worker takes it over.
 */
export function recordedRequestsOf({
  recorded,
  shared,
}: WorkerTask): ((ms: number) => RecordedRequest | null) | undefined {
  if (recorded === undefined) return undefined;
  const openMs = controlOf(shared).window[windowIndex.openNs] / 1e6;
  return (ms) => {
    const at = requestAt(recorded.atMs, ms - openMs);
    return at < 0 ? null : { key: recorded.keys[at], jobMs: recorded.jobsMs?.[at] };
  };
}

export function realEnv(task: WorkerTask): AdapterEnv {
  const { leaseKey, database, claims, retry, hasOnlyOwnRetries } = task.strategy;
  return {
    nowMs,
    after,
    sleep,
    random: randomOf(task, `strategy ${task.strategy.label}`),
    token: tokenSource(),
    retry: retryPolicy(hasOnlyOwnRetries === true ? { ...retry, limit: 0 } : retry),
    onFailure: (during, failure) => currentErrors.log.failed(during, failure),
    clients: task.plan.contenders + (task.strategy.failover === undefined ? 0 : 1),
    keyPrefix: task.plan.keyPrefix,
    isSharded: claims.isSharded,
    ...(leaseKey === undefined ? {} : claims.lease === 'session' ? { hasNoLease: true } : { leaseKey, database }),
  };
}

/**
 * Gives one client access to the data that the lock protects. The data is in shared memory or in a separate process.
 */
export interface ContenderResource {
  /**
   * Returns the protected data for the lock `key`.
   * @param grant Number of this client's earlier successful acquires.
   */
  section(key: number, grant: number, fence: bigint | undefined): Resource;
}

export interface WorkerResource {
  use(contender: number): ContenderResource;
  /**
   * Fetches the time in ns from a central clock, which all machines share. Clients call it when they enter and leave a
   * critical section. Null if the run uses only one machine.
   */
  readonly visit: (() => Promise<number>) | null;
  /** Closes the connection to the protected data. Call this method when all clients have ended. */
  close(): void;
}

/**
 * Opens the data that the lock protects.
 * @param onLost Called if the connection to the data is lost. The records of this worker are then incomplete.
 */
export async function openResource(
  { plan, resource, shared }: WorkerTask,
  onLost: (error: LockbenchError) => void,
): Promise<WorkerResource> {
  if (resource === null) {
    const cells = new Int32Array(shared.resource);
    return { use: () => memoryUse(cells), visit: null, close: () => {} };
  }
  const client = await connectResource(resource, onLost);
  return {
    use: (contender) => client.use(contender),
    visit: plan.machines === undefined ? null : () => client.visit(),
    close: () => client.close(),
  };
}

function memoryUse(cells: Int32Array): ContenderResource {
  const resource = new MemoryResource(cells);
  return {
    section(key) {
      resource.key = key;
      return resource;
    },
  };
}
