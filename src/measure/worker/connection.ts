/**
 * Connects a worker to the servers. The connections stay open for all measurements of a run. Opening and closing a lock
 * strategy has a time limit, because a faulty strategy may never return.
 */
import {
  layoutOf,
  LockbenchError,
  type BackendClients,
  type AdapterSession,
  type AdapterStrategy,
  type NodeFailure,
  type PortName,
} from '../../contract/index.js';
import { openBackend, type BackendClient } from '../../backends/open-client.js';
import { delay, backgroundDelay, nowMs } from '../../base/clock.js';
import { documentPath } from '../../base/documents.js';
import { loadLimitMs } from '../../user-code/load-limit.js';
import { publishedPackage } from '../../base/packages.js';
import { loadStrategy } from '../../user-code/plugins.js';
import { watchWrites } from '../../rules/server-waits.js';
import { checkOpenFiles } from '../../base/system-errors.js';
import { placeIn, replaceExit } from '../../user-code/user-code.js';
import { nodeFailuresSince } from '../record/counters.js';
import { controlOf } from '../record/shared.js';
import { loadAppPart } from '../../user-code/app-parts.js';
import { logInto } from './lock-log.js';
import { LockTraffic } from '../../backends/lock-traffic.js';
import { TraceRecorder } from './trace-recorder.js';
import type { WorkerReport, WorkerTask } from './protocol.js';
import { realEnv } from './worker-context.js';
import { inRealTime, withClientClock } from './client-clock-session.js';
import type { CallMix } from './tally.js';
import { ActivityWatch } from './activity-watch.js';
import { Reconnects } from './reconnects.js';
import { Follower } from './follow/follower.js';

const connectTimeoutMs = 1000;
/** Maximum time to wait for all connections. After that, the run starts with the connections that are open. */
const readyWaitMs = 5000;
/** Timeout for the `open` function of a lock. A lock from a user's file gets extra time to load. */
const connectLimitMs = 5000;
/** Time limit for unlock commands that are still unfinished when the run ends. */
const settleLimitMs = 2000;
const settleStepMs = 50;
const closeLimitMs = 1000;
const justBrokenMs = 1000;

type Usage = Pick<WorkerReport, 'commands' | 'roundTrips' | 'reconnects' | 'nodeFailures' | 'backlog'>;

export interface Connection {
  readonly session: AdapterSession;
  /** Records the commands that the lock strategy sends to Redis. Null in runs without faults. */
  readonly recorder: TraceRecorder | null;
  readonly clientOptions: Readonly<Record<string, unknown>>;
  /** Returns whether the error is a failed command of a third-party lock library. */
  isFailedCommand(error: unknown): boolean;
  /** Returns whether a connection that the user's lock code opened has broken within the last second. */
  hasJustBroken(): boolean;
  /**
   * Returns whether enough servers to grant the lock have replied without an error since a time in ns. Missing if
   * lockbench cannot tell.
   */
  readonly wasAnsweredSince?: (ns: number) => boolean;
  /** Returns whether too few servers have worked since a time in ns. False or missing if lockbench cannot tell. */
  readonly hasLostServersSince?: (ns: number) => boolean;
  meter(): () => Usage;
  /** Switches the counting and decoding of commands on or off. Call it while no client works. */
  followCommands?(isOn: boolean): void;
  /** Starts to follow the calls and commands of a round. Missing in an application test. */
  watchActivity?(round: WorkerTask): ActivityWatch | undefined;
  /** Starts to follow the requests of a round. Missing unless the lock is an adapter. */
  followRequests?(round: WorkerTask): Follower | undefined;
  /**
   * Waits until all pending releases have finished, up to a timeout. Returns the number of releases still pending.
   * @param waiting Returns the number of pending acquire calls, which must not be counted as releases.
   */
  settle(waiting: () => number): Promise<number>;
  /** See `BackendClient.useFirstServer`. */
  useFirstServer?(): void;
  close(): Promise<void>;
  /** Missing for a lock. */
  tallyCalls?(): object;
  readonly mix?: CallMix;
}

/**
 * Connects to the servers and opens the lock.
 * @param loaded The lock implementation, if the caller has already loaded it.
 */
export async function connect(task: WorkerTask, loaded?: AdapterStrategy): Promise<Connection> {
  const { plan, strategy, endpoints, index, traceFile } = task;
  if (strategy.calls !== undefined) return connectCalls(task);
  watchWrites();
  const follower = await Follower.open(strategy);
  const design = loaded ?? (await loadStrategy(strategy));
  const clientName = `${plan.keyPrefix}w${index}`;
  const reconnects = new Reconnects(endpoints);
  const opened = await openBackend(strategy, endpoints, {
    connectTimeoutMs,
    readyWaitMs,
    clientName,
    scripts: design.scripts ?? [],
  });
  checkOpenFiles();
  // With zones, the first measurement has no faults, but a later one on the same connection can have them.
  const recorder = traceFile === null && !task.isTracedLater ? null : new TraceRecorder(index, plan.keyPrefix);
  if (index === 0 && task.round === 1) await checkStrategy(design, task, opened.client);
  if (design.isModule === true) watchLockFile(task);
  else if (strategy.file !== null) logInto(null);
  // Set the PostgreSQL application name, so that fault injection can find the sessions of this worker.
  if (design.isModule === true && strategy.backend === 'postgres') process.env['PGAPPNAME'] = clientName;
  // A full strategy from a file can open connections of its own too. Only its session says so.
  const watched =
    design.isModule === true || strategy.file !== null ? new LockTraffic(endpoints, strategy.backend) : null;
  const session = await openSession(design, task, recordedClient(opened, recorder));
  const traffic = design.isModule === true || session.hasOwnConnections === true ? watched : null;
  if (traffic === null) watched?.stop();
  const failures = (): readonly NodeFailure[] => (traffic ?? opened).failures();
  let brokenMs = -Infinity;
  let activity: ActivityWatch | null = null;
  if (traffic !== null)
    traffic.onBreak = () => {
      brokenMs = nowMs();
      // Any of the held locks may depend on the broken connection, so treat all of them as lost.
      if (strategy.claims.lease === 'session') session.loseLocks?.();
    };
  return {
    session,
    recorder,
    clientOptions: clientOptionsOf(task, opened, design, session),
    isFailedCommand: (error) => opened.name === 'library' && opened.client.failureOf(error) !== null,
    hasJustBroken: () => nowMs() < brokenMs + justBrokenMs,
    wasAnsweredSince: (ns) =>
      traffic?.wasAnsweredSince(ns, layoutOf(strategy) === 'quorum') ??
      (opened.meter.commands > 0 && opened.isUp() && failures().length === 0),
    hasLostServersSince: (ns) => traffic?.hasLostServersSince(ns, layoutOf(strategy) === 'quorum') ?? false,
    useFirstServer: () => opened.useFirstServer?.(),
    followCommands(isOn) {
      for (const meter of [traffic, opened.meter]) meter?.follow?.(isOn);
    },
    // In the late-release phase, a correct lock may fail.
    followRequests: ({ isUnwatched, measurement }) =>
      isUnwatched === true || measurement === 'late' ? undefined : follower?.nextRound(),
    watchActivity(task) {
      const { shared, measurement } = task;
      const { keyPrefix, ttlMs, waitMs } = task.plan;
      // Without commands to follow, a watch would only slow down the uncontended phase.
      if (task.isUnwatched === true || (traffic === null && measurement === 'free')) return undefined;
      const control = controlOf(shared);
      if (activity?.keyPrefix !== keyPrefix) activity = new ActivityWatch(control, keyPrefix, traffic, [ttlMs, waitMs]);
      activity.nextRound(control);
      if (traffic !== null) traffic.observer = activity;
      return activity;
    },
    meter() {
      const reconnectsBefore = reconnects.count;
      const meter = traffic ?? opened.meter;
      const { commands, roundTrips } = meter;
      const before = { commands, roundTrips, failures: failures(), dropped: session.backlog().dropped };
      return () => {
        const { pending, peak, dropped } = session.backlog();
        // Commands are not counted if the lock sends them from a child process, another thread or a native add-on.
        const isUnseen = session.hasOwnConnections === true && (traffic?.commands ?? 0) === 0;
        const counted = (what: 'commands' | 'roundTrips'): number | null =>
          isUnseen ? null : meter[what] - before[what];
        return {
          commands: counted('commands'),
          roundTrips: counted('roundTrips'),
          reconnects: reconnects.count - reconnectsBefore,
          nodeFailures: nodeFailuresSince(before.failures, failures()),
          backlog: { pending, peak, dropped: dropped - before.dropped },
        };
      };
    },
    async settle(waiting) {
      const untilMs = nowMs() + settleLimitMs;
      for (;;) {
        const leftMs = untilMs - nowMs();
        await Promise.race([session.quiesce(), delay(Math.max(0, leftMs))]);
        const pending = Math.max(0, session.backlog().pending - waiting());
        if (pending === 0 || leftMs <= 0) return pending;
        await delay(settleStepMs);
      }
    },
    async close() {
      await Promise.race([session.close().then(() => opened.close()), delay(closeLimitMs)]);
    },
  };
}

/** Loads the app of an application test into this worker. */
export type ConnectApp = (task: WorkerTask) => Promise<Connection>;

async function connectCalls(task: WorkerTask): Promise<Connection> {
  const connectApp = await loadAppPart<ConnectApp>('worker');
  watchLockFile(task);
  return connectApp(task);
}

function watchLockFile({ logFile }: WorkerTask): void {
  logInto(logFile);
  // In the user's code, `process.exit` throws an error instead of exiting. That code could catch the error, so throw it
  // again in the next tick.
  replaceExit((call) =>
    process.nextTick(() => {
      const place = placeIn(call);
      throw new Error(`${call.message}${place === null ? '' : ` in ${place.file}:${place.line}`}`);
    }),
  );
}

/**
 * Calls the `open` function of a lock strategy. If the function fails or takes too long, the error message contains the
 * name of the strategy.
 */
async function openSession(
  design: AdapterStrategy,
  task: WorkerTask,
  client: BackendClients[PortName],
): Promise<AdapterSession> {
  const { label, options } = task.strategy;
  const openError = (what: string, cause?: unknown): LockbenchError =>
    new LockbenchError(
      'BAD_PLUGIN',
      `the function open() of the strategy ${label} ${what}`,
      'This function must connect to the servers and return a session.',
      {
        cause,
      },
    );
  const openLimitMs = connectLimitMs + (design.isModule === true ? loadLimitMs() : 0);
  const timeout = backgroundDelay(openLimitMs).then(() => {
    throw openError(`did not return within ${openLimitMs / 1000} s`);
  });
  try {
    const env = realEnv(task);
    if (!task.hasClientClock) return await Promise.race([design.open(client, env, options), timeout]);
    return inRealTime(await Promise.race([design.open(client, withClientClock(env), options), timeout]));
  } catch (error) {
    if (error instanceof LockbenchError) throw error;
    throw openError(`failed: ${error instanceof Error ? `${error.name}: ${error.message}` : String(error)}`, error);
  }
}

/**
 * Returns a client that also records all commands. Without a recorder, or if the servers do not use Redis, returns the
 * original client.
 */
function recordedClient(opened: BackendClient, recorder: TraceRecorder | null): BackendClients[PortName] {
  return recorder !== null && opened.name === 'redis' ? recorder.wrap(opened.client) : opened.client;
}

function clientOptionsOf(
  { endpoints, strategy }: WorkerTask,
  { options }: BackendClient,
  { library }: AdapterStrategy,
  session: AdapterSession,
): Readonly<Record<string, unknown>> {
  // The timeout of a command is an option of the lock strategy, not of the client library.
  const commandTimeoutMs = strategy.options.nodeTimeout ?? strategy.options.timeout ?? null;
  if (endpoints.length === 0) return {};
  return session.clientOptions ?? { ...options, ...publishedPackage(library), connectTimeoutMs, commandTimeoutMs };
}

async function checkStrategy(
  design: AdapterStrategy,
  task: WorkerTask,
  client: BackendClients[PortName],
): Promise<void> {
  try {
    await design.check?.(client, realEnv(task), task.plan.keyPrefix);
  } catch (error) {
    if (error instanceof LockbenchError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new LockbenchError(
      'BAD_PLUGIN',
      `lockbench tested the strategy ${task.strategy.label} before the run, and this test failed: ${reason}`,
      `The file ${documentPath('own-lock.md')} describes what your lock must do.`,
      {
        cause: error,
      },
    );
  }
}
