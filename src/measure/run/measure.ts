/** Starts the clients of a round, watches them during the measured time, and stops them. */
import { after, delay, nowNs } from '../../base/clock.js';
import { standstillLimitMs, StandstillWatch } from '../../base/standstill.js';
import type { ErrorTable, History } from '../../contract/index.js';
import { controlOf, liveIndex, windowIndex, workerColumns, type SharedBuffers } from '../record/shared.js';
import type { Round } from '../record/round.js';
import type { WorkerReport } from '../worker/protocol.js';
import { ClockWatch } from './clock-watch.js';
import type { WorkerPool } from '../worker/worker-pool.js';
import type { FaultSchedule } from '../../faults/shared/fault-schedule.js';
import type { RoundSpec } from './round-spec.js';
import { busiestServerMs, sampleUsage, type UsageSample } from './usage.js';
import { watchLeader } from './live/leader-watch.js';
import type { Watcher } from './live/watcher.js';
import { attemptsOf, isUnanswered, sumCounters } from '../record/counters.js';
import type { FailoverWatch } from './failover/failover-watch.js';
import type { FailoverRecords } from './failover/recovery-verdict.js';
import { StarvationWatch, type Period } from '../../base/starvation.js';
import { drainOf } from '../../rules/drain.js';
import { ConnectionWatch } from './live/connection-watch.js';
import type { RoundPlan } from '../../rules/round-plan.js';
import { sum } from '../../base/sum.js';
import { hasSetbacks } from './watching.js';

const pollMs = 20;
/** If the last requests take longer than this many ms to finish, the progress line says so. */
const silentDrainMs = 2500;
/** Extra time in ms that is added to the warm-up, so that all workers are running when the measured time begins. */
const openingMs = 20;
/** Replaces `openingMs` if the workers are on other machines, because the start message takes longer to reach them. */
const remoteOpeningMs = 150;
/** A round that is stopped early continues for this many ms, so that the news can reach every worker first. */
const noticeMs = 20;
const remoteNoticeMs = 150;
/**
 * With `--abort-on-fail`, a round takes at least this many ms. A shorter one would have too little data to show
 * what went wrong.
 */
const leastWindowMs = 500;

export interface Measured {
  readonly begin: UsageSample;
  readonly end: UsageSample;
  readonly serverCpuMs: readonly number[];
  /** CPU time of the busiest server from the first request to the last, in ms. Null if unknown. */
  readonly busiestServerMs: number | null;
  readonly peakConnections?: number | null;
  readonly reports: readonly WorkerReport[];
  readonly lost: readonly string[];
  readonly standstillMs: number;
  readonly leaderless: NonNullable<History['leaderless']>;
  readonly starved: readonly Period[];
  readonly disturbances: readonly string[];
  readonly faults: Awaited<ReturnType<FaultSchedule['end']>>;
  /** True if `--abort-on-fail` ended the round early. */
  readonly reachedLimit: boolean;
  readonly failover?: FailoverRecords;
}

export interface MeasuredRound extends Pick<
  Round,
  'incidents' | 'clientOptions' | 'series' | 'course' | 'afterFault' | 'seconds' | 'sharing'
> {
  readonly spec: RoundSpec;
  readonly shared: SharedBuffers;
  readonly measured: Measured;
  /** The errors of all workers. Workers that crashed with an unhandled rejection are included. */
  readonly errorTable: ErrorTable;
}

/** The parts of a round that `runRound` has set up. */
export interface RoundParts {
  readonly spec: RoundSpec;
  readonly shared: SharedBuffers;
  readonly workerPool: WorkerPool;
  readonly watcher: Watcher;
  readonly schedule: FaultSchedule;
  readonly failover: FailoverWatch | null;
}

/**
 * Measures one round. Do not reorder the steps: the clock readings between them are used to calculate the servers' CPU
 * time and to detect pauses of lockbench.
 */
export async function measure(parts: RoundParts): Promise<Measured & Pick<Round, 'series' | 'course' | 'afterFault'>> {
  const { spec, shared, schedule, failover } = parts;
  const { plan, servers } = spec;
  const { window } = controlOf(shared);
  const cpuBeforeMs = await reportedCpuMs(spec);
  const cpuReadNs = nowNs();
  const idle = sampleUsage(servers.families);

  const standstill = startClients(parts);
  const { begin, reachedLimit, leaderless, clock, starvation, connections } = await watchClients(parts, standstill);
  const pausedMs = standstill.look();
  window[windowIndex.openNs] = Math.min(window[windowIndex.openNs], nowNs());
  window[windowIndex.closeNs] = Math.min(window[windowIndex.closeNs], nowNs());
  const end = sampleUsage(servers.families);
  const { overTime, answers } = await standstill.during(() => stopClients(parts, reachedLimit));

  // lockbench may also have been paused during the drain. Such a pause is reported only if it was long enough to let
  // leases expire.
  const longestMs = standstill.look();
  const standstillMs = longestMs > standstillLimitMs ? longestMs : pausedMs;
  const serverCpuMs = (await reportedCpuMs(spec)).map((ms, i) => ms - cpuBeforeMs[i]);
  // The servers' CPU time includes the warm-up and the drain. Calculate which fraction of that period was measured
  // time.
  const measuredShare = (window[windowIndex.closeNs] - window[windowIndex.openNs]) / (nowNs() - cpuReadNs);
  const afterFault = await spec.beforeHealing?.(overTime.series);
  const faults = await schedule.end();
  const reports = answers.filter((answer) => typeof answer !== 'string');
  // Ignore pauses of workers if the run injects faults, because a fault can pause a worker on purpose.
  const stoppedMs = plan.faults.length > 0 ? [] : reports.map((report) => report.standstillMs);
  return {
    ...overTime,
    ...(afterFault && { afterFault }),
    begin: begin ?? end,
    end,
    serverCpuMs: serverCpuMs.map((ms) => ms * measuredShare),
    peakConnections: await connections.end(),
    busiestServerMs: busiestServerMs(idle, sampleUsage(servers.families)) ?? (Math.max(0, ...serverCpuMs) || null),
    reports,
    lost: whyLost(answers),
    standstillMs: Math.max(standstillMs, ...stoppedMs),
    leaderless,
    starved: [...starvation.periods, ...reports.flatMap(({ starved = [] }) => starved)],
    disturbances: clock.disturbances,
    faults,
    reachedLimit,
    ...(failover && {
      failover: failover.records(window[windowIndex.openNs] / 1e6, window[windowIndex.closeNs] / 1e6),
    }),
  };
}

/** Asks the servers for their CPU time. Returns nothing for local servers, whose CPU time the operating system reports. */
function reportedCpuMs({ servers }: RoundSpec): Promise<readonly number[]> {
  return servers.families.every((pids) => pids.length > 0) ? Promise.resolve([]) : servers.cpuMs();
}

/** Sets the start and the end of the measured time, and starts the clients and the faults. */
function startClients({ spec: { plan }, shared, workerPool, schedule }: RoundParts): StandstillWatch {
  const { window } = controlOf(shared);
  window[windowIndex.openNs] =
    nowNs() + (plan.warmupMs + (plan.machines === undefined ? openingMs : remoteOpeningMs)) * 1e6;
  window[windowIndex.closeNs] = window[windowIndex.openNs] + plan.durationMs * 1e6;
  const standstill = new StandstillWatch(pollMs);
  workerPool.go([window[windowIndex.openNs], window[windowIndex.closeNs]]);
  schedule.start(window[windowIndex.openNs] / 1e6, window[windowIndex.closeNs] / 1e6);
  return standstill;
}

/** Samples the clients and the servers until the measured time is over. Ends that time early if the run must stop. */
async function watchClients({ spec, shared, workerPool, watcher, failover }: RoundParts, standstill: StandstillWatch) {
  const { plan, servers, signal } = spec;
  const { window } = controlOf(shared);
  let begin: UsageSample | null = null;
  const clock = new ClockWatch();
  const starvation = new StarvationWatch(1000, () =>
    spec.historyFolder === null ? [] : sampleUsage(servers.families).servers,
  );
  const connections = new ConnectionWatch(spec);
  const leader = watchLeader(spec);
  const columns = shared.workers.map(workerColumns);
  const total = (index: number): number => sum(columns, ({ live }) => live[index]);
  const isOver = (): boolean =>
    signal.aborted ||
    allGranted(plan, shared) ||
    failover?.mayEnd === true ||
    (spec.watching === 'off' && spec.round > 0 && hasSetbacks(shared));
  let ended = false;
  let reachedLimit = false;
  while (nowNs() < window[windowIndex.closeNs] && !workerPool.allWorkersEnded) {
    await delay(Math.min(pollMs, Math.max(0, (window[windowIndex.closeNs] - nowNs()) / 1e6)));
    standstill.look();
    clock.look();
    starvation.look(nowNs());
    if (nowNs() >= window[windowIndex.openNs]) {
      begin ??= sampleUsage(servers.families);
      connections.look(nowNs());
      spec.cpuWatch?.look();
    }
    watcher.look();
    leader?.look(nowNs(), total(liveIndex.grantsInWindow), hasWaiters(shared));
    if (ended) continue;
    reachedLimit = hasReachedLimit(spec, watcher, window);
    if (!reachedLimit && !isOver()) continue;
    ended = true;
    closeWindow(plan, window, workerPool);
  }
  return { begin, reachedLimit, leaderless: leader?.end() ?? [], clock, starvation, connections };
}

/** Ends the faults, lets the last requests finish, and returns the report of each worker, or why it has none. */
async function stopClients(
  { spec, shared, workerPool, watcher, schedule, failover }: RoundParts,
  reachedLimit: boolean,
) {
  await workerPool.waitForCounters(controlOf(shared).window[windowIndex.closeNs]);
  const overTime = watcher.end();
  // End the faults now, so that waiting requests can finish. A failover test keeps its old primary down, because a
  // restarted one would grant locks to clients that have not switched yet.
  if (spec.beforeHealing === undefined && failover === null) await schedule.end();
  // If `--abort-on-fail` has ended the round, the run has failed already, so more load on the servers is useless.
  if (!spec.signal.aborted && !reachedLimit) await drain(spec, shared, workerPool);
  const stopped = await Promise.all([workerPool.stop(), failover?.lateWorker.stop() ?? []]);
  return { overTime, answers: stopped.flat() };
}

/** Returns whether any client is waiting for the lock, even one that asked for it during the warm-up. */
function hasWaiters({ workers }: SharedBuffers): boolean {
  return attemptsOf(sumCounters(workers.map((worker) => workerColumns(worker).all))).underWay > 0;
}

function hasReachedLimit(spec: RoundSpec, watcher: Watcher, window: Float64Array): boolean {
  if (spec.plan.abortOnFail && watcher.isPastLimit) return true;
  return nowNs() >= window[windowIndex.openNs] + leastWindowMs * 1e6 && watcher.doubleGrants >= spec.doubleGrantLimit;
}

/**
 * Returns true if the number of acquires has reached the `--operations` limit. Always false for worker threads,
 * which check this limit themselves.
 */
function allGranted({ isolate, operations }: RoundPlan, shared: SharedBuffers): boolean {
  if (isolate === 'thread' || operations === null) return false;
  return (
    shared.workers.map(workerColumns).reduce((sum, { live }) => sum + live[liveIndex.grantsInWindow], 0) >= operations
  );
}

function closeWindow({ isolate, machines }: RoundPlan, window: Float64Array, workerPool: WorkerPool): void {
  const messageMs = machines === undefined ? noticeMs : remoteNoticeMs;
  const closeNs = nowNs() + (isolate === 'process' ? messageMs * 1e6 : 0);
  window[windowIndex.openNs] = Math.min(window[windowIndex.openNs], closeNs);
  window[windowIndex.closeNs] = Math.min(window[windowIndex.closeNs], closeNs);
  workerPool.updateWindow([window[windowIndex.openNs], window[windowIndex.closeNs]]);
}

/**
 * Waits until the requests that began during the measured time have ended. Otherwise, the longest waits would be
 * missing in the results.
 */
async function drain(spec: RoundSpec, shared: SharedBuffers, workerPool: WorkerPool): Promise<void> {
  const { open } = spec.shape;
  const { window } = controlOf(shared);
  const columns = shared.workers.map(workerColumns);
  const closeNs = window[windowIndex.closeNs];
  const { limitMs, includesWarmup } = drainOf(spec.plan, spec.phase, spec.isComparison);
  const hasRequests = (live: Float64Array): boolean =>
    live[liveIndex.pending] > 0 ||
    (includesWarmup && live[liveIndex.pendingFromWarmup] > 0) ||
    (open && live[liveIndex.lastIntendedNs] < closeNs);
  // Do not wait for crashed workers, because their operations never end.
  const busy = (): boolean => columns.some(({ live }, worker) => workerPool.works(worker) && hasRequests(live));
  const untilNs = nowNs() + limitMs * 1e6;
  const isOver = (): boolean => nowNs() >= untilNs || workerPool.allWorkersEnded || spec.signal.aborted;
  const announce = (): void => spec.observer.phase(`${spec.strategy.label}: waiting for the last requests to finish`);
  const cancel = after(silentDrainMs, announce);
  while ((!workerPool.hasCountersUpTo(closeNs) || busy()) && !isOver()) await delay(1);
  cancel();
}

function whyLost(answers: readonly (WorkerReport | string)[]): string[] {
  return answers.flatMap((answer, worker) => {
    if (typeof answer === 'string') return [`worker ${worker}: ${answer}`];
    return answer.droppedRows > 0
      ? [`worker ${worker} lost ${answer.droppedRows} records, because it had no memory left for them`]
      : [];
  });
}

/** Returns the workers' warnings about a round, such as releases that did not finish. */
export function remarks(reports: readonly WorkerReport[]): string[] {
  const own = [...new Set(reports.flatMap((report) => report.remarks))];
  // An application test reports its unfinished calls in its own table.
  if (reports.some(({ calls }) => calls !== undefined)) return own;
  const total = (what: 'unsettled' | 'stillWaiting'): number => sum(reports, (report) => report[what]);
  const [unsettled, waiting] = [total('unsettled'), total('stillWaiting')];
  const isSilent = reports.some(({ nodeFailures }) => nodeFailures.some(isUnanswered));
  const releases = `${unsettled === 1 ? 'a release' : `${unsettled} releases`} did not finish${isSilent ? ', because the servers did not reply' : ' in time'}`;
  const waiters = `${waiting === 1 ? 'a client was' : `${waiting} clients were`} still waiting for the lock when lockbench stopped. This lock has its own way of waiting, which lockbench cannot cancel`;
  return [...(unsettled > 0 ? [releases] : []), ...(waiting > 0 ? [waiters] : []), ...own];
}
