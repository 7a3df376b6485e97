/**
 * Runs a worker in its own process. Processes share no memory, so the worker sends its counters to the main process
 * regularly.
 */
import { resolve } from 'node:path';
import { exitWithParent, sendToParent, sendToParentNow } from '../../user-code/child-process.js';
import { after, nowNs } from '../../base/clock.js';
import { errorData, LockbenchError } from '../../contract/errors.js';
import { FrameSource } from '../record/frame.js';
import { allocateOwn, controlOf, windowIndex, workerColumns, type Control } from '../record/shared.js';
import {
  blockThread,
  type Port,
  type WorkerPlugins,
  type FromWorker,
  type ProcessTask,
  type ToWorker,
  type WindowNs,
} from './protocol.js';
import { preloadPlugins, RoundRunner } from './rounds.js';
import type { WorkerPlan } from '../../rules/round-plan.js';

/** Interval for sending the counters to the main process. */
const frameMs = 100;
/**
 * Interval for sending the counters in runs with `--operations`. It is short, because the main process must end the run
 * as soon as the requested number of operations is reached.
 */
const countingFrameMs = 20;
/**
 * Interval for sending the counters after the measurement, while the main process waits for the last operations to end.
 */
const drainFrameMs = 10;
/** Workers on other machines send their counters less often, because there can be hundreds of such workers. */
const remote = { frameMs: 1000, countingFrameMs: 100, drainFrameMs: 50 } as const;
const local = { frameMs, countingFrameMs, drainFrameMs } as const;

/** Paths of result files are relative to this folder. Loading a lock from a git revision leaves it. */
const startFolder = process.cwd();

function withFullPaths(task: ProcessTask): ProcessTask {
  const full = (path: string | null): string | null => path && resolve(startFolder, path);
  return { ...task, historyFile: full(task.historyFile), traceFile: full(task.traceFile), logFile: full(task.logFile) };
}

function killProcess(): never {
  process.kill(process.pid, 'SIGKILL');
  // SIGKILL may take a moment to arrive. Block the thread, so that nothing else runs until then.
  for (;;) blockThread(1000);
}

const rounds = new RoundRunner(
  (error) => send({ kind: 'failed', error: errorData(error) }),
  () => process.exit(),
);

function startRound(task: ProcessTask): (message: ToWorker<ProcessTask>) => void {
  const shared = allocateOwn(task.plan, task.index);
  const control = controlOf(shared);
  control.window.set([Infinity, Infinity, nowNs()]);
  const frames = new FrameSource(workerColumns(shared.workers[task.index]), control);
  let stopFrames = (): void => {};
  const port: Port = {
    send: (message) => {
      if (message.kind === 'done') stopFrames();
      send(message);
    },
    sendNow: (message) => sendToParentNow(message),
    currentCounters: () => frames.last(nowNs()),
    block: blockThread,
    killProcess,
  };
  rounds.begin({ ...task, shared }, port);
  return (message) => {
    if (message.kind === 'go' || message.kind === 'window') writeWindow(control, message.windowNs);
    if (message.kind === 'go') stopFrames = sendFrames(frames, control, task.plan);
  };
}

function send(message: FromWorker): void {
  void sendToParent(message);
}

function writeWindow({ window }: Control, [openNs, closeNs]: WindowNs): void {
  window[windowIndex.openNs] = openNs;
  window[windowIndex.closeNs] = closeNs;
}

function sendFrames(frames: FrameSource, { window }: Control, { operations, machines }: WorkerPlan): () => void {
  const everyMs = machines === undefined ? local : remote;
  const usualMs = operations === null ? everyMs.frameMs : everyMs.countingFrameMs;
  let stop = (): void => {};
  const next = (): void => {
    const leftMs = (window[windowIndex.closeNs] - nowNs()) / 1e6;
    stop = after(leftMs > 0 ? Math.min(usualMs, leftMs) : everyMs.drainFrameMs, () => {
      send({ kind: 'frame', frame: frames.next(nowNs()) });
      next();
    });
  };
  next();
  return () => stop();
}

exitWithParent(undefined, (error) => {
  // The main process needs the code of the error, because a refused connection ends the whole run.
  if (error instanceof LockbenchError) send({ kind: 'failed', error: errorData(error) });
  return rounds.survives(error);
});
let onWindowMessage: ReturnType<typeof startRound> = () => {};
process.once('message', (plugins: WorkerPlugins) => {
  process.on('message', (message: ToWorker<ProcessTask>) => {
    if (message.kind === 'task') onWindowMessage = startRound(withFullPaths(message.task));
    else {
      onWindowMessage(message);
      rounds.tell(message);
    }
  });
  void preloadPlugins(plugins);
});
