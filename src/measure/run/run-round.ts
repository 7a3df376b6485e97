/**
 * Sets up one round of one lock: its shared memory, the tasks of its workers, and its faults. The clients start before
 * the measured time and stop after it, so that all of them are active throughout.
 */
import { CancelSource } from '../../base/cancel.js';
import { nowNs } from '../../base/clock.js';
import { marking } from '../../base/placeholders.js';
import type { ErrorTable } from '../../contract/index.js';
import { attemptsOf, sumCounters } from '../record/counters.js';
import {
  allocateShared,
  controlIndex,
  controlOf,
  keyColumns,
  windowIndex,
  workerColumns,
  type SharedBuffers,
} from '../record/shared.js';
import { mergeErrorTables } from '../record/error-kinds.js';
import { chunkFile } from '../record/run-folder.js';
import { traceFile } from '../record/trace.js';
import { startResource, type ResourceProcess } from '../workloads/resource/start.js';
import type { WorkerTask } from '../worker/protocol.js';
import { WorkerPool } from '../worker/worker-pool.js';
import { FaultSchedule } from '../../faults/shared/fault-schedule.js';
import { measure, remarks, type MeasuredRound } from './measure.js';
import type { RoundSpec } from './round-spec.js';
import { contenderFaults } from './contender-faults.js';
import { Watcher } from './live/watcher.js';
import type { ServerLinks } from '../../faults/shared/server-links.js';
import { slotMsOf } from '../record/request-log.js';
import { withRequests } from '../record/request-series.js';
import { FailoverWatch } from './failover/failover-watch.js';
import { LateWorker } from './failover/late-worker.js';
import { subjectOf } from '../../rules/subject.js';
import { workerPlanOf } from '../../rules/round-plan.js';
import { replayedRequests } from '../../user-code/traffic/traffic-file.js';

export async function runRound(spec: RoundSpec): Promise<MeasuredRound> {
  const { plan, strategy, observer, historyFolder, machines } = spec;
  if (spec.isComparison !== true) await spec.servers.connections?.beginTurn(strategy.label);
  // With `--resource server`, a separate process stores the data that the lock protects. That process is also started
  // if the workers are on several machines, because it gives them a common clock.
  const isUsed = plan.resource === 'server';
  if (historyFolder === null || (!isUsed && plan.machines === undefined)) return roundWith(spec, null);
  const note = (text: string): void => observer.note(`${strategy.label}: ${text}`);
  const resource = await startResource(isUsed ? historyFolder : null, plan.fencing, note, machines?.localAddress);
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => resource.stop().then(() => {}));
  return await roundWith(spec, resource);
}

const hasFailover = ({ strategy, plan }: RoundSpec): boolean =>
  strategy.failover !== undefined && plan.faults.length > 0;

async function roundWith(spec: RoundSpec, resource: ResourceProcess | null): Promise<MeasuredRound> {
  const { plan, servers, serverLinks } = spec;
  const withLateWorker = allocateShared({ ...plan, workers: plan.workers + (hasFailover(spec) ? 1 : 0) });
  const shared = { ...withLateWorker, workers: withLateWorker.workers.slice(0, plan.workers) };
  const { window, words } = controlOf(shared);
  window.set([Infinity, Infinity, nowNs()]);
  words[controlIndex.grantsLeft] = plan.operations ?? 0;

  const incidents: string[] = [];
  const addIncident = (text: string, planned = false): void => {
    const sinceMs = (nowNs() - window[windowIndex.openNs]) / 1e6;
    const when = `${(Math.abs(sinceMs) / 1000).toFixed(1)} s ${sinceMs < 0 ? 'before' : 'after'} the start`;
    incidents.push(Number.isFinite(sinceMs) ? `${when}: ${text}` : text);
    // Injected faults are not printed here, because the fault schedule prints them.
    if (!planned) spec.observer.note(`${spec.strategy.label}: ${text}`);
  };
  const stopListening = servers.onIncident(addIncident);
  const tasks = tasksOf(spec, withLateWorker, resource);
  const workerPool = new WorkerPool(tasks.slice(0, plan.workers), spec.startedWorkers, addIncident);
  const lateWorker = hasFailover(spec) ? new LateWorker(tasks[plan.workers], addIncident) : null;
  const failover = lateWorker && new FailoverWatch(plan, workerPool, lateWorker, spec.strategy.topology);
  const lastErrors: ErrorTable[] = [];
  workerPool.listen((_, message) => {
    if (message?.kind === 'last-errors') lastErrors.push(message.errorTable);
  });
  let schedule: FaultSchedule | null = null;
  try {
    schedule = scheduleOf(spec, shared, serverLinks, workerPool, failover);
    const clientOptions = await workerPool.ready();
    // Import the threshold code only for runs with a rising request rate, so that other runs start faster.
    const ramps = spec.plan.rampToHz === undefined ? null : await import('./live/ramp-limits.js');
    const ramp = ramps && new ramps.RampLimits(spec.plan, spec.strategy);
    await schedule.prepare();
    const watcher = new Watcher(shared, spec, ramp);
    const { series, course, afterFault, ...measured } = await measure({
      spec,
      shared,
      workerPool,
      watcher,
      schedule,
      failover,
    });
    // `resource` is the storage that the lock protects. Stop it after the workers, so that it receives all their
    // writes.
    const { lost } = (await resource?.stop()) ?? { lost: [] };
    // Do not use `addIncident` here. It adds the current time to the text, but these problems happened earlier.
    for (const text of remarks(measured.reports)) {
      incidents.push(text);
      spec.observer.note(`${spec.strategy.label}: ${text}`);
    }
    const errorTable = mergeErrorTables([...measured.reports.map((report) => report.errorTable), ...lastErrors]);
    // The report of `compare` does not list errors, so the first one is printed here.
    const thrown = spec.isComparison ? errorTable.kinds.find(({ source }) => source === 'thrown') : undefined;
    if (thrown !== undefined) spec.observer.note(`${spec.strategy.label}: the lock threw ${thrown.message}`);
    const logs = measured.reports.flatMap(({ requests }) => requests);
    return {
      spec,
      shared: withLateWorker,
      measured: { ...measured, lost: [...measured.lost, ...lost] },
      incidents,
      errorTable,
      clientOptions,
      ...(afterFault && { afterFault }),
      seconds: watcher.seconds,
      series: withRequests(series, logs, slotMsOf(plan)),
      ...(course && { course: { ...course, limits: ramp?.finalLimits(series, logs) ?? [] } }),
    };
  } finally {
    stopListening();
    await lateWorker?.kill();
    await schedule?.end();
  }
}

function scheduleOf(
  spec: RoundSpec,
  shared: SharedBuffers,
  serverLinks: ServerLinks,
  workerPool: WorkerPool,
  failover: FailoverWatch | null,
): FaultSchedule {
  const { plan, strategy, round, servers } = spec;
  const columns = shared.workers.map(workerColumns);
  return new FaultSchedule(
    {
      plan,
      strategy,
      round,
      servers,
      serverLinks,
      contendersFor: contenderFaults(workerPool),
      attempts: () => attemptsOf(sumCounters(columns.map(({ all }) => all))),
      isHeld: (key) => keyColumns(shared).owner[Number(key)] !== 0,
      ending: new CancelSource(),
      onInjected: (fault, injected) => failover?.onInjected(fault, injected),
    },
    spec.faults,
    spec.observer,
  );
}

function tasksOf(spec: RoundSpec, shared: SharedBuffers, resource: ResourceProcess | null): WorkerTask[] {
  const { plan, strategy, phase, round, historyFolder, serverLinks, faults, logFile } = spec;
  const { endsDuringFault, mostContenders, sampledKeys } = spec;
  const recorded = replayedRequests(plan);
  return shared.workers.map((_, index) => ({
    index,
    plan: workerPlanOf(plan),
    ...(recorded && { recorded }),
    strategy,
    // A failover test has one extra worker, which connects after the failover. It uses the addresses of worker 0.
    endpoints: serverLinks.endpointsOf(index % plan.workers),
    shared,
    historyFile: historyFolder === null ? null : chunkFile(historyFolder, index),
    resource: resource?.address ?? null,
    traceFile:
      plan.faults.length > 0 && historyFolder !== null && subjectOf(strategy).recordsHolders
        ? traceFile(historyFolder, index)
        : null,
    logFile: plan.machines === undefined ? logFile : null,
    hasClientClock: faults.some(({ needs }) => needs.clientClock === true),
    measurement: phase,
    round,
    markSecret: marking.secret,
    isTracedLater: phase === 'free' && faults.length > 0,
    ...(hasFailover(spec) && { probesOwnKeys: true }),
    ...(spec.watching === 'off' && { isUnwatched: true }),
    ...(endsDuringFault && { endsDuringFault }),
    ...(mostContenders !== undefined && { mostContenders }),
    ...(sampledKeys !== undefined && { sampledKeys }),
  }));
}
