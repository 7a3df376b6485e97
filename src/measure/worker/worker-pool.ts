import { loadLimitMs } from '../../user-code/load-limit.js';
import { hideSecrets } from '../../base/passwords.js';
import { LockbenchError } from '../../contract/index.js';
import { delay, backgroundDelay, nowMs } from '../../base/clock.js';
import { fromErrorData, isGuardStop, type ErrorData } from '../../contract/errors.js';
import type { FromWorker, ToWorker, WindowNs, WorkerReport, WorkerTask } from './protocol.js';
import { partOf, type UnsentRequests } from './open-schedule.js';
import type { WorkerHandle, StartedWorker } from './start-workers.js';

/** Timeout for the workers to connect to the servers. If they load a user's lock file, `loadLimitMs()` is added. */
const connectLimitMs = 15_000;
/** Time limit for workers to finish their last operations and to send their reports. */
const stopLimitMs = 10_000;
/** Timeout for remote workers to stop. It is long, because they must also transfer their recorded operations. */
const remoteStopLimitMs = 120_000;
/**
 * Time limit for a worker process to send its counters. The limit is short, because a fault may have paused the
 * process.
 */
const countersLimitMs = 250;

interface RunningWorker {
  readonly member: WorkerHandle;
  readonly ready: Promise<Readonly<Record<string, unknown>>>;
  /** Resolves with the report of the worker, or with a text that says why there is no report. */
  readonly done: Promise<WorkerReport | string>;
  finished: boolean;
  /** The end of the last stall that a fault has injected, on the clock of `nowMs`. */
  stalledUntilMs: number;
  /** Scheduled requests that this worker took over from workers that a fault has killed. */
  readonly takenOver: UnsentRequests[];
  lose(reason: string): void;
}

/** Called for each message of a worker. The message is null when the worker has ended. */
export type WorkerListener = (worker: number, message: FromWorker | null) => void;

export class WorkerPool {
  readonly #workers: readonly RunningWorker[];
  readonly #listeners = new Set<WorkerListener>();
  #isReady = false;
  /** The first error from a worker that is serious enough to end the whole run. */
  #refusal: LockbenchError | null = null;

  constructor(
    readonly tasks: readonly WorkerTask[],
    startedWorkers: readonly StartedWorker[],
    /** Called if a worker fails or is killed. `planned` is true if lockbench killed it to simulate a crash. */
    private readonly onIncident: (text: string, planned?: boolean) => void,
  ) {
    this.#workers = tasks.map((task, i) => this.#start(task, startedWorkers[i]));
  }

  /** Waits until all workers are connected to the servers. Returns the first worker's client library options. */
  async ready(): Promise<Readonly<Record<string, unknown>>> {
    const readyLimitMs = connectLimitMs + (this.tasks[0].strategy.file === null ? 0 : loadLimitMs());
    const timeout = backgroundDelay(readyLimitMs).then(() => {
      throw new LockbenchError(
        'WORKER_LOST',
        `the workers did not connect to the servers within ${readyLimitMs / 1000} s`,
        'The machine may be overloaded. Use fewer workers, such as --workers 2.',
      );
    });
    const [options] = await Promise.race([Promise.all(this.#workers.map((running) => running.ready)), timeout]);
    this.#isReady = true;
    return options;
  }

  go(windowNs: WindowNs): void {
    this.#sendToAll({ kind: 'go', windowNs });
  }

  /** Tells the workers that the start or end of the measured time has changed. */
  updateWindow(windowNs: WindowNs): void {
    this.#sendToAll({ kind: 'window', windowNs });
  }

  works(worker: number): boolean {
    return !this.#workers[worker].finished;
  }

  get allWorkersEnded(): boolean {
    return this.#workers.every((running) => running.finished);
  }

  /** Returns whether the shared counters of all workers are up to date at the time `atNs`. */
  hasCountersUpTo(atNs: number): boolean {
    return this.#workers.every((running) => running.finished || running.member.countersNs() >= atNs);
  }

  async waitForCounters(atNs: number): Promise<void> {
    for (let waitedMs = 0; waitedMs < countersLimitMs && !this.hasCountersUpTo(atNs); waitedMs += 1) await delay(1);
  }

  noteStall(worker: number, untilMs: number): void {
    this.#workers[worker].stalledUntilMs = untilMs;
  }

  tell(worker: number, message: ToWorker): void {
    if (this.works(worker)) this.#workers[worker].member.tell(message);
  }

  listen(listener: WorkerListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Stops all workers, and returns their reports. If a report is missing, the array contains a text with the reason
   * instead.
   */
  async stop(): Promise<(WorkerReport | string)[]> {
    this.#sendToAll({ kind: 'stop' });
    const limitMs = this.tasks[0].plan.machines === undefined ? stopLimitMs : remoteStopLimitMs;
    const reports = await Promise.all(
      this.#workers.map(async (running) => {
        const timeout = backgroundDelay(limitMs).then(() => {
          const cause =
            nowMs() < running.stalledUntilMs
              ? 'a fault had stalled it'
              : 'a call to the strategy (acquire, release or quiesce) did not return';
          const reason = `the worker did not stop within ${limitMs / 1000} s, because ${cause}`;
          if (!running.finished) void running.member.kill();
          running.lose(reason);
          return reason;
        });
        return Promise.race([running.done, timeout]);
      }),
    );
    if (this.#refusal !== null) throw this.#refusal;
    return reports;
  }

  /** Divides the requests of a killed worker among the other workers. */
  #distribute(unsent: UnsentRequests): void {
    const alive = this.#workers.filter(({ finished }) => !finished);
    for (const [at, { member, takenOver }] of alive.entries()) {
      const requests = partOf(unsent, at, alive.length);
      takenOver.push(requests);
      member.tell({ kind: 'take-over', requests });
    }
  }

  #sendToAll(message: ToWorker): void {
    for (const worker of this.#workers.keys()) this.tell(worker, message);
  }

  #start(task: WorkerTask, startedWorker: StartedWorker): RunningWorker {
    const ready = Promise.withResolvers<Readonly<Record<string, unknown>>>();
    const done = Promise.withResolvers<WorkerReport | string>();
    const finish = (report: WorkerReport | string): void => {
      running.finished = true;
      done.resolve(report);
      for (const listener of this.#listeners) listener(task.index, null);
    };
    const lose = (reason: string): void => {
      if (running.finished) return;
      ready.reject(new LockbenchError('WORKER_LOST', `worker ${task.index} failed: ${reason}`));
      finish(reason);
      // Errors during startup and errors of an invalid strategy are thrown elsewhere, so they are not reported here.
      if (this.#isReady && this.#refusal?.code !== 'BAD_PLUGIN')
        this.onIncident(`worker ${task.index} failed: ${reason}`);
    };
    const onMessage = (message: FromWorker): void => {
      if (running.finished) return;
      for (const listener of this.#listeners) listener(task.index, message);
      switch (message.kind) {
        case 'ready':
          ready.resolve(message.clientOptions);
          return;
        case 'done':
          finish(message.report);
          return;
        case 'crashed':
          finish(message.report);
          if (message.unsent !== null) this.#distribute(message.unsent);
          for (const unread of running.takenOver.slice(message.takeOvers)) this.#distribute(unread);
          this.onIncident(
            `lockbench killed worker ${task.index} while its client ${message.hit.name} held the lock on key ${message.hit.key}`,
            true,
          );
          return;
        case 'failed':
          ready.reject(fromErrorData(message.error));
          if (endsWholeRun(message.error, task)) this.#refusal ??= fromErrorData(message.error);
          lose(hideSecrets(message.error.message));
      }
    };
    const running: RunningWorker = {
      member: startedWorker.assignTask(task, { onMessage, onEnd: lose }),
      ready: ready.promise,
      done: done.promise,
      finished: false,
      stalledUntilMs: 0,
      takenOver: [],
      lose,
    };
    running.ready.catch(() => {});
    return running;
  }
}

/** Returns true if a guard has stopped the lock, or if a strategy breaks its interface. */
function endsWholeRun({ code }: ErrorData, { strategy }: WorkerTask): boolean {
  return isGuardStop(code) || (code === 'BAD_PLUGIN' && strategy.env === undefined);
}
