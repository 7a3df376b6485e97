/**
 * Keeps work that the user has not named, such as a cron job, from destroying files and from starting programs. On the
 * empty database of a test, a job that removes unused uploads would remove all of them. Each promise, timer and socket
 * remembers the work that has created it. This guards against accidents, and is no sandbox.
 */
import { AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks';
import childProcesses from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';
import threads, { type WorkerOptions } from 'node:worker_threads';
import { nowMs } from '../../base/clock.js';
import { wholeMessageOf } from '../app-errors.js';
import { isStartedByLockbench, withBackupsInThread } from '../backups/backup-run.js';
import { loaderFlags } from '../loader-flags.js';
import { isCompiling } from '../connections.js';
import { packagesIn, placeIn, placeText, stackHere } from '../user-code.js';
import { warnUser } from '../warnings.js';
import { guardFiles, type Verb } from './file-changes.js';
import { around, programOf } from './started-code.js';
import { onBullmqWorker } from '../on-load.js';

/** The import of a file, `setup` or a call, with all the work that follows from it. */
interface Origin {
  readonly kind: 'load' | 'setup' | 'call' | 'background';
  endedMs: number;
}

interface Work {
  readonly origin: Origin;
  /** True for the callback of a timer, and the work that follows from it. */
  readonly isTimer?: true;
  /** The error with which this work was stopped. */
  stop?: Error;
}

export interface BackgroundRules {
  /** Returns true if the running code serves a call, also in the async context of a shared connection. */
  isInCall(): boolean;
  /** Returns true while an app may still be starting. Default: for `graceMs` after its import or `setup` */
  isStarting?(): boolean;
  /** @param what Such as "delete uploads/a.png (jobs.js:7)". */
  onStop(what: string): void;
}

export const stoppedText = (what: string): string => `background work (it was about to ${what})`;

/** Time in ms for which work that nobody awaits can still belong to its origin. */
const graceMs = 1000;
const reason = 'lockbench does not let background work';
/** The timers of these packages keep connections and pools alive. */
const clients =
  /^(io(redis|valkey)|redis|@redis\/.*|pg|pg-pool|postgres|tarn|knex|sequelize(-pool)?|generic-pool|@prisma\/.*|undici|tsx)$/;
/** These packages change only their own caches. */
const compilers = /^(tsx|jiti|ts-node|@babel\/register|@swc-node\/register|v8-compile-cache(-lib)?)$/;
const realTimeout = setTimeout;
const mark = Symbol('lockbench work');
const background: Origin = { kind: 'background', endedMs: -Infinity };

type Marked = { [mark]?: Work | undefined; readonly _repeat?: unknown };

export const usualRules: BackgroundRules = {
  isInCall: () => false,
  onStop: (what) => warnUser(`not tested: ${stoppedText(what)}`, 'background work'),
};
let rules = usualRules;
let [isInstalled, hasTimers, hasStopped] = [false, false, false];
let latestSetup: Work | undefined;

const currentWork = (): Work | undefined => (executionAsyncResource() as Marked)[mark];
const runIn = <T>(work: Work | undefined, run: () => T): T =>
  Object.assign(new AsyncResource('lockbench'), { [mark]: work }).runInAsyncScope(run);
const isRunning = (work?: Work): boolean => work?.origin.endedMs === Infinity;

/** Returns whether the app or a library has set the timer of this stack, and not a database client or Node.js. */
export function isAppTimer(stack: Error): boolean {
  const [library] = packagesIn(stack);
  return library === undefined
    ? placeIn(stack) !== null && !stack.stack!.includes('node:internal/deps')
    : !clients.test(library);
}

function workOfTimer({ origin }: Work, timer: Marked): Work {
  hasTimers ||= isAppTimer(stackHere());
  const isSchedule = (): boolean =>
    timer._repeat != null || packagesIn(stackHere()).some((name) => /cron|schedule/.test(name));
  return {
    origin: origin.kind === 'load' || (origin.kind === 'setup' && isSchedule()) ? background : origin,
    isTimer: true,
  };
}

const hook = createHook({
  init(_id, type, _trigger, resource: Marked) {
    const work = currentWork();
    if (work !== undefined || mark in resource)
      resource[mark] = work && type === 'Timeout' ? workOfTimer(work, resource) : work;
  },
});

const isStarting = ({ origin, isTimer }: Work): boolean =>
  !isTimer &&
  (origin.kind === 'load' || origin.kind === 'setup') &&
  (rules.isStarting?.() ?? nowMs() < origin.endedMs + graceMs);

/** V8 adds the functions that await the running code to its stack. */
const isAwaited = (): boolean =>
  /\bawaitedByLockbench\b|ModuleJob(Sync)?\.run|Module\._compile/.test(stackHere(200).stack!);

/** After an `await` at the top level of a module, the outermost frame of the user's code has no name. */
function isAtTopLevel(): boolean {
  const frames = stackHere(200).stack!.split('\n');
  return /at (async )?(file:|<anonymous>)/.test(frames.findLast((line) => !line.includes('node:'))!);
}

function isFree(verb: Verb | 'start'): boolean {
  const work = currentWork();
  if (work === undefined || rules.isInCall()) return true;
  const { kind, endedMs } = work.origin;
  if (isRunning(work) && (kind !== 'load' || verb === 'overwrite' || isAtTopLevel())) return true;
  if (kind === 'call' && !work.isTimer && nowMs() < endedMs + graceMs) return true;
  if ((verb === 'start' && isStarting(work)) || (kind !== 'background' && !work.isTimer && isAwaited())) return true;
  return isCompiling() || packagesIn(stackHere())[0] === 'tsx';
}

/** Hides a stop from the handlers of uncaught errors, and ignores a `process.exit` that follows from it. */
function surviveStops(): void {
  around(process, 'emit', (args, go) => {
    const isError = /^(uncaughtException(Monitor)?|unhandledRejection)$/.test(String(args[0]));
    return (isError && (currentWork()?.stop !== undefined || wholeMessageOf(args[1]).includes(reason))) || go(args);
  });
  let exit: unknown = Reflect.get(process, 'exit');
  const stopAgain = (): never => {
    throw currentWork()!.stop!;
  };
  Object.defineProperty(process, 'exit', {
    get: () => (currentWork()?.stop === undefined ? exit : stopAgain),
    set(given) {
      exit = given;
    },
  });
}

/** Returns null during the start of an app, because an error there would leave nothing to test. */
function refuse(action: string): Error | null {
  const [work, place] = [currentWork()!, placeIn(stackHere())];
  const what = `${action}${place === null ? '' : ` at ${placeText(place)}`}`;
  rules.onStop(what);
  if (isStarting(work)) return null;
  if (!hasStopped) surviveStops();
  hasStopped = true;
  const error = Object.assign(new Error(`${reason} ${what}`), { code: 'EROFS' });
  if (work.isTimer || work.origin.kind === 'background') work.stop = error;
  return error;
}

function guardStarts(target: object, name: string, describe: (first: never) => string): void {
  around(target, name, (args, go) => {
    if (!isFree('start')) throw refuse(`start ${describe(args[0] as never)}`)!;
    return go(args);
  });
}

function wouldSkip(): boolean {
  const work = currentWork();
  return work !== undefined && isStarting(work);
}

const isTestedCode = (): boolean => isStartedByLockbench || currentWork() !== undefined;
const isCompiler = (): boolean => isCompiling() || compilers.test(packagesIn(stackHere())[0] ?? '');

function backUpInThreads(): void {
  const preload = join(import.meta.dirname, '../backups/thread-preload.js');
  around(threads, 'Worker', (args, go) => {
    const here = stackHere();
    const isOfLockbench = placeIn(here) === null && packagesIn(here).length === 0;
    if (isOfLockbench || !isTestedCode() || isCompiler()) return go(args);
    const [file, options = {}] = args as [unknown, WorkerOptions?];
    const execArgv = ['--require', preload, ...(options.execArgv ?? loaderFlags())];
    return withBackupsInThread(() => go([file, { ...options, execArgv }]));
  });
}

/** Call it before the user's code loads. Only the first call counts. */
export function guardBackgroundWork(given?: BackgroundRules): void {
  if (isInstalled) return;
  [isInstalled, rules, hasTimers] = [true, given ?? usualRules, given !== undefined];
  guardFiles({ isFree, refuse, wouldSkip, isTestedCode, isCompiler, unguarded: (run) => runIn(undefined, run) });
  backUpInThreads();
  guardStarts(
    childProcesses.ChildProcess.prototype,
    'spawn',
    ({ args }: { args: string[] }) => `the program ${programOf(args)}`,
  );
  for (const name of ['spawnSync', 'execSync', 'execFileSync'])
    guardStarts(childProcesses, name, (command: string) => `the program ${basename(command.trim().split(/\s/)[0]!)}`);
  guardStarts(threads, 'Worker', () => 'a thread');
  syncBuiltinESMExports();
  // A worker can get its first job while the app is still starting.
  onBullmqWorker((worker) => {
    hasTimers = true;
    if ('processJob' in worker) around(worker, 'processJob', (args, go) => runAs('background', () => go(args)));
  });
  // `setup` may seed its data through the HTTP server of the app.
  subscribe('http.server.request.start', () => {
    if (isRunning(latestSetup)) (executionAsyncResource() as Marked)[mark] = latestSetup;
  });
  hook.enable();
}

let runningStarts = 0;
let lastStart: NodeJS.Timeout | undefined;

/** The hook slows down every promise. So it ends for a lock file that has started no timer. */
function noteEndOfStart(): void {
  runningStarts -= 1;
  lastStart ??= realTimeout(() => {
    lastStart = undefined;
    if (!hasTimers && runningStarts === 0) hook.disable();
  }, graceMs).unref();
}

/** Runs code of the user. Unless it is `background`, it may change files and start programs until it ends. */
export async function runAs<T>(kind: Origin['kind'], run: () => T | Promise<T>): Promise<T> {
  const work: Work = { origin: kind === 'background' ? background : { kind, endedMs: Infinity } };
  const isStart = isInstalled && (kind === 'load' || kind === 'setup');
  const awaitedByLockbench = async (): Promise<T> => await run();
  if (kind === 'setup') latestSetup = work;
  runningStarts += Number(isStart);
  try {
    return await runIn(work, awaitedByLockbench);
  } finally {
    if (kind !== 'background') work.origin.endedMs = nowMs();
    if (isStart) noteEndOfStart();
  }
}

/** Turns the hook on again for a further file. */
export const watchNewFile = (): void => void hook.enable();
