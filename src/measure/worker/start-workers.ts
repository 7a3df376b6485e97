/**
 * Starts workers as threads or processes. To save time, workers start at the same time as the servers, and get their
 * tasks later.
 */
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { withBackupsInThread } from '../../user-code/backups/backup-run.js';
import { secretsForChild } from '../../base/passwords.js';
import type { Plan } from '../../contract/index.js';
import { Child, semiSpaceMb } from '../../user-code/child-process.js';
import { withDotenv } from '../../user-code/dotenv.js';
import { backgroundDelay } from '../../base/clock.js';
import { FrameSink } from '../record/frame.js';
import { controlOf, workerColumns } from '../record/shared.js';
import type { WorkerPlugins, FromWorker, ProcessTask, ToWorker, WorkerTask } from './protocol.js';
import { logWriter } from './lock-log.js';
import { fromErrorData } from '../../contract/errors.js';
import { shownError } from '../../base/outside-data.js';

/** Time for a worker to close its connections and to end. After that, the worker is killed. */
const endLimitMs = 1500;

/**
 * Starts the workers for one lock.
 * @param machines Remote machines that run the workers. Null to run them on this machine.
 */
export function startWorkers(
  { workers, isolate, load, workload }: Pick<Plan, 'workers' | 'isolate' | 'load' | 'workload'>,
  strategy: WorkerPlugins['strategy'],
  machines: ProcessPlaces | null = null,
): readonly StartedWorker[] {
  const plugins: WorkerPlugins = { strategy, load, workload };
  const start = (index: number): OneWorker => {
    if (machines !== null) return startProcess(plugins, (listener) => machines.startProcess(index, workers, listener));
    // Pass on all environment variables if the lock comes from a user's file, because its code may need any of them.
    const variables = strategy.file === null ? {} : withDotenv();
    return isolate === 'thread'
      ? startThread(plugins)
      : startProcess(plugins, (listener) => startLocalProcess(listener, variables, strategy.calls !== undefined));
  };
  return Array.from({ length: workers }, (_, index) => replaceable(() => start(index)));
}

type OneWorker = Omit<StartedWorker, 'replace'>;

function replaceable(start: () => OneWorker): StartedWorker {
  let worker = start();
  return {
    assignTask: (task, events) => worker.assignTask(task, events),
    end: () => worker.end(),
    kill: () => worker.kill(),
    async replace() {
      await worker.kill();
      worker = start();
    },
  };
}

export async function endWorkers(startedWorkers: readonly StartedWorker[]): Promise<void> {
  await Promise.all(startedWorkers.map((startedWorker) => startedWorker.end()));
}

export async function killWorkers(startedWorkers: readonly StartedWorker[]): Promise<void> {
  await Promise.all(startedWorkers.map((startedWorker) => startedWorker.kill()));
}

export function threadOptionsOf(plugins: WorkerPlugins): WorkerOptions {
  return {
    workerData: plugins,
    // In V8, the memory for new objects consists of three semi-spaces. The limit is therefore three times the size of a
    // semi-space.
    resourceLimits: { maxYoungGenerationSizeMb: 3 * semiSpaceMb },
    stdout: true,
    ...(plugins.strategy.dotenv !== undefined && { env: { ...withDotenv(), ...secretsForChild() } }),
  };
}

function startThread(plugins: WorkerPlugins): OneWorker {
  const options = threadOptionsOf(plugins);
  const worker = withBackupsInThread(() => new Worker(new URL('./thread-entry.js', import.meta.url), options));
  // Write the output of workers to standard error, because standard output is for the report. `pipe()` is not used,
  // because it would add listeners to process.stderr for each worker.
  worker.stdout.on('data', (bytes: Buffer) => process.stderr.write(bytes));
  const ended = new Promise<string>((resolve) => {
    worker.on('error', (error: Error) => resolve(shownError(`${error.name}: ${error.message}`)));
    worker.on('exit', (code) => resolve(`the thread ended with exit code ${code}`));
  });
  const kill = async (): Promise<void> => {
    await worker.terminate();
  };
  const tell = (message: ToWorker): void => worker.postMessage(message);
  let receive: (message: FromWorker) => void = () => {};
  worker.on('message', (message: FromWorker) => receive(message));
  return {
    kill,
    end: () => endWorker(tell, (listener) => (receive = listener), ended, kill),
    assignTask(task, events) {
      receive = (message) => events.onMessage(message);
      void ended.then((reason) => events.onEnd(reason));
      tell({ kind: 'task', task });
      return { tell, kill, countersNs: () => Infinity };
    },
  };
}

/**
 * Starts a worker process on this machine.
 * @param env Additional environment variables.
 * @param isApp True if the worker makes the calls of an app.
 */
export function startLocalProcess(
  listener: (message: FromWorker) => void,
  env: NodeJS.ProcessEnv = {},
  isApp = false,
): WorkerProcess {
  return new Child<ToProcess, FromWorker>(new URL('./process-entry.js', import.meta.url), listener, {
    extraEnv: env,
    isBusy: true,
    isApp,
    quiet: isApp,
  });
}

/**
 * Starts a worker process. The process sends its counters in messages, and this function copies them into shared
 * memory.
 */
function startProcess(
  plugins: WorkerPlugins,
  start: (listener: (message: FromWorker) => void) => WorkerProcess,
): OneWorker {
  let receive: (message: FromWorker) => void = () => {};
  const child = start((message) => receive(message));
  child.send(plugins);
  const kill = (): Promise<void> => child.kill();
  return {
    kill,
    end: () =>
      endWorker(
        (message) => child.send(message),
        (listener) => (receive = listener),
        child.ended,
        kill,
      ),
    assignTask({ shared, ...task }, events) {
      const counters = new FrameSink(workerColumns(shared.workers[task.index]), controlOf(shared));
      receive = (message) => {
        if (message.kind === 'frame') return counters.put(message.frame);
        if ((message.kind === 'done' || message.kind === 'crashed') && message.figures !== null)
          counters.put(message.figures);
        events.onMessage(message);
      };
      // The threads and programs of an app write past the log of its worker.
      if (task.logFile !== null) child.onOutput = logWriter(task.logFile);
      void child.ended.then((reason) => events.onEnd(reason));
      child.send({ kind: 'task', task });
      return { tell: (message) => child.send(message), kill, countersNs: () => counters.atNs };
    },
  };
}

/**
 * Asks a worker to end, and kills it after a time limit. Otherwise, a faulty lock strategy could keep the worker
 * running forever. Rejects if lockbench has refused a command of the lock's `close()`.
 */
async function endWorker(
  tell: (message: { readonly kind: 'end' }) => void,
  listen: (listener: (message: FromWorker) => void) => void,
  ended: Promise<unknown>,
  kill: () => Promise<void>,
): Promise<void> {
  const refusals: Error[] = [];
  listen((message) => {
    if (message.kind === 'failed' && message.error.code === 'STARTUP_WRITE')
      refusals.push(fromErrorData(message.error));
  });
  tell({ kind: 'end' });
  await Promise.race([ended, backgroundDelay(endLimitMs)]);
  await kill();
  if (refusals.length > 0) throw refusals[0];
}

/**
 * A message to a worker process. The first message names the plug-ins to load. All later ones are tasks or commands.
 */
export type ToProcess = WorkerPlugins | ToWorker<ProcessTask>;

/** A worker process on this or on another machine. */
export interface WorkerProcess {
  /** Resolves with the reason when the process has ended or its machine is lost. */
  readonly ended: Promise<string>;
  onOutput?: (data: Buffer) => void;
  send(message: ToProcess): void;
  kill(): Promise<void>;
}

/** Other machines that can run worker processes. */
export interface ProcessPlaces {
  /** Starts one worker process on a remote machine. `index` and the total number of `workers` determine the machine. */
  startProcess(index: number, workers: number, listener: (message: FromWorker) => void): WorkerProcess;
}

export interface StartedWorker {
  /** Gives the worker its next task. Call this method only when the previous task has ended. */
  assignTask(task: WorkerTask, events: WorkerEvents): WorkerHandle;
  /** Asks the worker to close its connections and to end. Kills the worker if this takes too long. */
  end(): Promise<void>;
  kill(): Promise<void>;
  /** Kills the worker, and starts a new one for the next task. */
  replace(): Promise<void>;
}

export interface WorkerHandle {
  tell(message: ToWorker): void;
  kill(): Promise<void>;
  /** Returns when the worker last sent its counters, in ns. Infinity for threads, whose counters are always current. */
  countersNs(): number;
}

interface WorkerEvents {
  onMessage(message: FromWorker): void;
  /** Called after the last message of the worker. `reason` matters only if the worker ended unexpectedly. */
  onEnd(reason: string): void;
}
