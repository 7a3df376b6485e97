import { getHeapStatistics } from 'node:v8';
import type { Cancel, LoadShape } from '../../contract/index.js';
import { CancelSource } from '../../base/cancel.js';
import { backgroundDelay, nowMs, nowNs, sleepAbout } from '../../base/clock.js';
import { errorData } from '../../contract/errors.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { setClientClockRate, stepWallClock } from '../../base/client-clock.js';
import type { WriterEnd } from '../record/history-writer.js';
import { liveIndex, windowIndex } from '../record/shared.js';
import type { Connection } from './connection.js';
import { Contender } from './contender.js';
import { keyChooser } from '../../rules/keys.js';
import { OpenSchedule } from './open-schedule.js';
import { Pacer } from './pacer.js';
import {
  hasHungCalls,
  type Port,
  type FaultTarget,
  type ToWorker,
  type WorkerReport,
  type WorkerTask,
} from './protocol.js';
import {
  openResource,
  loadSpec,
  openWorkerContext,
  randomOf,
  recordedRequestsOf,
  type WorkerContext,
} from './worker-context.js';
import type { Tally } from './tally.js';
import { Triggers } from './triggers.js';
import { watchThread, type ThreadUsage } from './watch.js';
import { countRoundTrips } from './count-round-trips.js';
import { sampleTraffic, type TrafficSample } from '../record/traffic.js';
import { probeOwnKeys } from './own-key-probe.js';
import { sampleLeases } from './sample-leases.js';
import { watchKeptHeap } from './kept-heap.js';
import { sum } from '../../base/sum.js';
import { threadTimes } from '../../base/thread-times.js';
import { isSoak } from '../../rules/soak.js';
import { benchmarkRenderer } from '../../base/outside-data.js';

/**
 * After the end of the run, calls to the lock strategy have this much time to return. After that, they are reported as
 * hung.
 */
const hungLimitMs = 6000;
/** Replaces `hungLimitMs` in a failover test. It is shorter, because calls that never return are common there. */
const stuckLimitMs = 1000;

/** An injected stall may outlast the round by at most this many ms. */
const stallGraceMs = 2500;
/** During an injected stall, the thread wakes at this interval in ms to check whether the stall is over. */
const stallSliceMs = 25;

export class WorkerRound {
  readonly #started = new CancelSource();
  readonly #ending = new CancelSource();
  readonly #cancel = new CancelSource();
  readonly #contenders: Contender[] = [];
  /** The numbers of sent commands at the start and at the end of the measured time. */
  readonly #traffic: TrafficSample[] = [];
  #stillWaiting = 0;
  #pacer: Pacer | null = null;
  #schedule: OpenSchedule | null = null;
  #takeOvers = 0;
  #takeThreadUsage: (() => ThreadUsage) | null = null;
  #context: WorkerContext | null = null;
  #takeUsage: ReturnType<Connection['meter']> | null = null;

  constructor(
    private readonly task: WorkerTask,
    private readonly port: Port,
    /** Clients whose acquire call is still pending after their round has ended. All rounds share this set. */
    private readonly waiting = new Set<Contender>(),
  ) {}

  tell(message: Exclude<ToWorker, { kind: 'task' | 'end' }>): void {
    const triggers = this.#context?.triggers;
    switch (message.kind) {
      case 'go':
        this.#started.cancel();
        return;
      case 'stop':
        triggers?.disarmAll();
        if (this.#traffic.length === 1) this.#sampleTraffic();
        this.#ending.cancel();
        this.#cancel.cancel();
        return;
      case 'take-over':
        this.#takeOvers += 1;
        this.#recallIdleClients();
        this.#schedule?.add(message.requests);
        return;
      case 'arm':
        triggers?.arm(message);
        return;
      case 'disarm':
        triggers?.disarm(message.id);
        return;
      case 'let-go':
        triggers?.letGo(message.id);
        return;
      case 'step-wall-clock':
        this.port.send({ kind: 'stepped', id: message.id, movedMs: stepWallClock(message.byMs) });
        return;
      case 'set-clock-rate':
        this.port.send({ kind: 'stepped', id: message.id, movedMs: setClientClockRate(message.rate) });
    }
  }

  /** Wakes the clients that are sleeping until their next request, and returns those requests to the schedule. */
  #recallIdleClients(): void {
    this.#schedule?.add({ dueMs: this.#pacer?.recall() ?? [], selections: [] });
  }

  /** Records an error that the lock did not handle: an unhandled promise rejection, or a broken connection. */
  notHandled(error: unknown, isRejection: boolean): void {
    this.#context?.tally.notHandled(
      error,
      this.task.strategy.calls !== undefined ? 'app' : isRejection ? 'command' : 'connection',
    );
  }

  /** Sends the list of errors to the main thread now, because `error` is about to end this worker. */
  reportFatal(error: unknown): void {
    if (this.#context === null) return;
    const { errorLog } = this.#context.tally;
    errorLog.thrown(null, error, 'unhandled');
    this.port.sendNow({ kind: 'last-errors', errorTable: errorLog.table(this.#takeUsage!().nodeFailures) });
  }

  async run(connecting: Promise<Connection>): Promise<void> {
    const { task, port } = this;
    const { plan } = task;
    const connection = await connecting;
    const { session, recorder } = connection;
    // After a leader election, clients end up on random servers. Move all to the first one, so that runs are comparable.
    if (task.endsDuringFault && task.measurement === 'free') connection.useFirstServer?.();
    connection.followCommands?.(task.isUnwatched !== true);
    this.#takeUsage = connection.meter();
    const shape = await loadPlugin<LoadShape>('load shape', plan.load);
    const context = await openWorkerContext(
      task,
      {
        session,
        resource: await openResource(task, (error) => this.#lost(error)),
        triggers: new Triggers(task, port, recorder, {
          block: (ms, isWoken) => this.#block(ms, isWoken),
          crash: (id, hit) => this.#crash(id, hit),
        }),
        recorder,
        ending: this.#ending,
        cancel: this.#cancel,
        wasAnsweredSince: connection.wasAnsweredSince,
        hasLostServersSince: connection.hasLostServersSince,
        activity: connection.watchActivity?.(task),
        follower: connection.followRequests?.(task),
      },
      () => this.#contenders.reduce((ns, contender) => Math.min(ns, contender.openNs), nowNs()),
      connection.mix,
    );
    this.#context = context;
    if (shape.open) this.#pacer = await Pacer.open(plan.contenders, this.#ending, (error) => this.#lost(error));
    const endHeapWatch = isSoak(plan, task.measurement, plan.durationMs)
      ? watchKeptHeap((bytes) => (context.columns.live[liveIndex.keptBytes] = bytes))
      : null;
    port.send({ kind: 'ready', clientOptions: connection.clientOptions });
    await new Promise<void>((resolve) => this.#started.onCancel(resolve));

    const missed = await this.#contend(context, shape);
    const threadUsage = this.#takeThreadUsage!();
    const [openNs, closeNs] = [context.control.window[windowIndex.openNs], context.control.window[windowIndex.closeNs]];
    for (const { ms, key } of missed(closeNs / 1e6)) if (ms * 1e6 >= openNs) context.tally.missed(ms * 1e6, key);
    const { backlog } = this.#takeUsage();
    const unsettled = task.endsDuringFault ? 0 : await connection.settle(() => this.waiting.size);
    const calls = connection.tallyCalls?.();
    const report = { ...this.#report(context), ...threadUsage, backlog, unsettled, ...(calls && { calls }) };
    // A probe would only queue behind calls that hang.
    const probed = hasHungCalls(report) ? {} : await probeAfterRound(task, connection, context);
    context.resource.close();
    await this.#pacer?.close();
    const end = await context.writer.close();
    endHeapWatch?.(sum(end.kept, ({ length }) => length));
    port.send({
      kind: 'done',
      report: { ...report, ...probed, ...end, ...this.#saveTrace(end) },
      figures: port.currentCounters(),
    });
  }

  /**
   * Stops this worker, because an important connection or thread was lost. The main thread discards the results of this
   * worker, because they are incomplete.
   */
  #lost(error: Error): void {
    this.port.send({ kind: 'failed', error: errorData(error) });
    this.#ending.cancel();
    this.#cancel.cancel();
  }

  /**
   * Runs all clients until the run ends. Returns a function that lists the scheduled operations that never started.
   */
  async #contend(
    context: WorkerContext,
    shape: LoadShape,
  ): Promise<(untilMs: number) => readonly { ms: number; key: number }[]> {
    const { task } = this;
    const { plan, index } = task;
    if (plan.warmupMs === 0 && !shape.open && task.measurement !== 'free') await untilOpen(context);
    // If this worker starts after the measured time has begun, backdate its schedule, so that no request is skipped.
    const openMs = shape.open && task.isLate !== true ? context.control.window[windowIndex.openNs] / 1e6 : Infinity;
    const startMs = Math.min(nowMs(), openMs);
    const arrivalsOf = (worker: number, fromMs: number) =>
      shape.arrivals(loadSpec({ ...task, index: worker }, fromMs, 'arrivals'));
    const oneSchedule = shape.open ? new OpenSchedule(index, startMs, arrivalsOf) : null;
    this.#schedule = oneSchedule;
    const contenders = Math.min(plan.contenders, task.mostContenders ?? Infinity);
    const until = this.#pacer === null ? byTimers(context.ending) : (ms: number) => this.#pacer!.until(ms);
    // In an open loop, the key belongs to the request, whichever client is free to send it.
    const keysOfRequests = randomOf(task, 'keys');
    const recordedAt = recordedRequestsOf(task);
    for (let i = 0; i < contenders; i += 1) {
      const arrivals = oneSchedule ?? shape.arrivals(loadSpec(task, startMs, `arrivals ${i}`));
      const id = index * plan.contenders + i;
      const nextKey = keyChooser(
        plan.keyChoice,
        plan.keys,
        id,
        shape.open ? keysOfRequests : randomOf(task, `keys ${i}`),
      );
      this.#contenders.push(new Contender(context, id, { arrivals, open: shape.open, until, recordedAt }, nextKey));
    }
    const onBusy = (busyMs: number): void => {
      const { live } = context.columns;
      live[liveIndex.busyMs] = busyMs;
      const { cpuNs = 0, queuedNs = 0 } = threadTimes() ?? {};
      live[liveIndex.cpuNs] = cpuNs;
      live[liveIndex.queuedNs] = queuedNs;
      live[liveIndex.heapBytes] = getHeapStatistics().used_heap_size;
      live[liveIndex.failedCommands] = sum(this.#takeUsage!().nodeFailures, ({ count }) => count);
    };
    const onEdge = (): void => this.#sampleTraffic();
    this.#takeThreadUsage = watchThread(context.control.window, this.#pacer?.threadId ?? null, onBusy, onEdge);
    if (task.probesOwnKeys) void probeOwnKeys(context, index, this.port);
    await this.#waitForContenders(context.tally);
    return (untilMs) => {
      if (oneSchedule === null) return [];
      const nextKey = keyChooser(plan.keyChoice, plan.keys, index * plan.contenders, keysOfRequests);
      return oneSchedule.missed(untilMs).map((ms) => ({ ms, key: recordedAt?.(ms)?.key ?? nextKey() }));
    };
  }

  #sampleTraffic(): void {
    if (this.#traffic.length < 2) this.#traffic.push(sampleTraffic(this.#context!.columns, this.#takeUsage!()));
  }

  /** Waits until all clients have ended, up to a time limit. A faulty strategy may never answer some clients. */
  async #waitForContenders(tally: Tally): Promise<void> {
    const unfinished = new Set(this.#contenders);
    const all = Promise.all(
      this.#contenders.map((contender) =>
        contender.run().finally(() => {
          unfinished.delete(contender);
          this.waiting.delete(contender);
        }),
      ),
    );
    const mayBeStuck = this.task.probesOwnKeys === true;
    const timeLimit = new Promise<void>((resolve) =>
      this.#cancel.onCancel(() => void backgroundDelay(mayBeStuck ? stuckLimitMs : hungLimitMs).then(resolve)),
    );
    await Promise.race([all, timeLimit]);
    if (mayBeStuck) return unfinished.forEach((contender) => contender.abandon());
    // Some locks ignore the wait timeout and cannot be cancelled. Their waiting clients are not reported as hung.
    const waitsByItself = this.task.strategy.claims.honoursWaitTime === false;
    const hung = [...unfinished].filter(({ isWaiting }) => !(waitsByItself && isWaiting));
    if (unfinished.size > 0) tally.setback();
    if (hung.length > 0) tally.hung(hung.length, hungLimitMs);
    for (const contender of unfinished) {
      if (hung.includes(contender)) contender.abandon();
      else {
        contender.giveUp();
        this.waiting.add(contender);
        this.#stillWaiting += 1;
      }
    }
  }

  #report(context: WorkerContext): Pick<WorkerReport, Exclude<keyof WorkerReport, FinalFields>> {
    context.tally.finish();
    const usage = this.#takeUsage!();
    const { errorLog, remarks, lostToOthers, keys } = context.tally;
    const activity = context.activity?.result(context.follower?.silentReleases);
    const { keyPrefix, ttlMs, waitMs } = context.plan;
    const request = context.follower?.result(benchmarkRenderer(keyPrefix, [ttlMs, waitMs]));
    return {
      ...usage,
      traffic: this.#traffic,
      ...(activity && { activity }),
      ...(request && { request }),
      stillWaiting: this.#stillWaiting,
      requests: context.tally.requests.list(),
      ...(keys && { keys: keys.groups }),
      missedRequests: [...context.tally.missedRequests.values()],
      unserved: context.tally.unserved.list(),
      errors: context.tally.errors,
      expectedUpdates: context.expectedUpdates,
      failures: context.tally.failures.list(),
      waits: context.waits.list(),
      errorTable: errorLog.table(usage.nodeFailures),
      logLines: errorLog.logLines(),
      remarks: [...remarks.values()],
      lostToOthers,
    };
  }

  /**
   * Stalls this thread, and any child processes that run the lock's code. A stall is cut short if it would outlast the
   * round by more than `stallGraceMs`.
   */
  #block(ms: number, isWoken: () => boolean): void {
    const { session, control } = this.#context!;
    const untilMs = nowMs() + ms;
    const leftMs = (): number => Math.min(untilMs, control.window[windowIndex.closeNs] / 1e6 + stallGraceMs) - nowMs();
    session.signalProcesses?.('SIGSTOP');
    try {
      while (leftMs() > 0 && !isWoken()) this.port.block(Math.min(stallSliceMs, leftMs()));
    } finally {
      session.signalProcesses?.('SIGCONT');
    }
  }

  /**
   * Saves all records, and then kills this process. Uses only synchronous calls, so that everything is saved before the
   * process ends.
   */
  #crash(id: number, hit: FaultTarget): void {
    const { port } = this;
    const context = this.#context!;
    context.session.signalProcesses?.('SIGKILL');
    const threadUsage = this.#takeThreadUsage!();
    // The report needs a start and an end sample, even if the worker crashes before the measured time begins.
    while (this.#traffic.length < 2) this.#sampleTraffic();
    for (const contender of this.#contenders) contender.abandon();
    const end = context.writer.closeNow();
    const report = { ...this.#report(context), ...threadUsage, unsettled: 0, ...end, ...this.#saveTrace(end) };
    this.#recallIdleClients();
    const schedule = { unsent: this.#schedule?.unsent ?? null, takeOvers: this.#takeOvers };
    port.sendNow({ kind: 'crashed', id, hit, report, ...schedule, figures: port.currentCounters() });
    port.killProcess!();
  }

  #saveTrace({ problem }: WriterEnd): Pick<WriterEnd, 'problem'> {
    const { traceFile } = this.task;
    return { problem: problem ?? (traceFile === null ? null : this.#context!.recorder!.write(traceFile)) };
  }
}

/**
 * Returns a function that waits until a given time. It uses timers of Node.js, which are accurate enough for the pauses
 * between operations.
 */
function byTimers(ending: Cancel): (ms: number) => Promise<void> {
  return (ms) => sleepAbout(ms - nowMs(), ending);
}

/** Waits until the measured time begins, so that the first request of each client is measured. */
async function untilOpen({ control, ending }: WorkerContext): Promise<void> {
  const leftMs = (): number => control.window[windowIndex.openNs] / 1e6 - nowMs();
  while (leftMs() > 0 && !ending.cancelled) await sleepAbout(leftMs(), ending);
}

type FinalFields = keyof ThreadUsage | keyof WriterEnd | 'unsettled' | 'calls';

async function probeAfterRound(
  task: WorkerTask,
  connection: Connection,
  context: WorkerContext,
): Promise<Pick<WorkerReport, 'trips' | 'leases'>> {
  // An unwatched round leaves this to the round that counts its commands.
  const isFree = task.measurement === 'free' && task.plan.keyChoice === 'own' && task.isUnwatched !== true;
  // Counting round trips needs a free key. So skip it for locks that are not released after the job.
  const counts = isFree && task.round === 1 && task.index === 0 && !task.strategy.isKeptAfterJob;
  return {
    ...(counts && { trips: await countRoundTrips(connection, context) }),
    ...(task.sampledKeys !== undefined && { leases: await sampleLeases(context, task.sampledKeys) }),
  };
}
