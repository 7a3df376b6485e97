/**
 * Installs the guards of the user's files, and keeps work that the user has not named, such as a cron job, from starting
 * programs and threads. This guards against accidents, and is no sandbox.
 */
import childProcesses from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import threads, { isMainThread, type WorkerOptions } from 'node:worker_threads';
import { wholeMessageOf } from '../app-errors.js';
import { isStartedByLockbench, withBackupsInThread } from '../backups/backup-run.js';
import { loaderFlags } from '../loader-flags.js';
import { onBullmqWorker } from '../on-load.js';
import { currentPlace } from '../user-code.js';
import { noteBlocked } from '../warnings.js';
import { currentActor, currentWork, isStarting, runAs, traceWork, type Actor, type AppState } from './actor.js';
import { guardFiles } from './file-guard.js';
import { requireConsent, withConsentInThread } from './program-consent.js';
import { guardSignals } from './signals.js';
import { guardSqlite } from './sqlite-guard.js';
import { around } from './around.js';
import { beforeProgram, programOf } from './started-code.js';

export interface AppRules extends AppState {
  /** @param what Such as "start the program rm at jobs.js:7". Default: the report gets a warning */
  onStop?(what: string): void;
}

export const stoppedText = (what: string): string => `background work (it was about to ${what})`;

const reason = 'lockbench does not let background work';
let [isInstalled, hasStopped] = [false, false];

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

/** Returns the error that ends the running background work. It cannot end the process, even if nobody catches it. */
export function stopError(action: string, code: string): Error {
  if (!hasStopped) surviveStops();
  hasStopped = true;
  const error = Object.assign(new Error(`${reason} ${action}`), { code });
  const work = currentWork();
  if (work?.isTimer || work?.origin.kind === 'background') work.stop = error;
  return error;
}

/** In the first process, only the user's file and its work are guarded, and not the program that uses the API. */
const actor = (): Actor => (isStartedByLockbench || currentWork() !== undefined ? currentActor() : 'lockbench');

function guardStarts(app: AppRules | null): void {
  const check = (started: string): void => {
    if (isStarting() || actor() !== 'background') return;
    const place = currentPlace();
    const what = `start ${started}${place === null ? '' : ` at ${place}`}`;
    if (app?.onStop === undefined) noteBlocked({ action: 'start', target: started, place });
    else app.onStop(what);
    throw stopError(what, 'EROFS');
  };
  beforeProgram((command) => check(`the program ${programOf(command)}`));
  around(threads, 'Worker', (args, go) => (check('a thread'), go(args)));
}

/** Turns `process.execve` into a program followed by an exit, so that all guards of programs apply to it. */
function execveAsProgram(): void {
  around(process, 'execve', (args) => {
    const [file, [argv0, ...rest] = [], env] = args as [string, string[]?, NodeJS.ProcessEnv?];
    const { error, status } = childProcesses.spawnSync(file, rest, { argv0, env, stdio: 'inherit' });
    if (error !== undefined) throw error;
    process.exit(status ?? 1);
  });
}

/** Guards the user's files and processes in this thread, and in each thread that the user's code starts from it. */
export function guardFilesInThreads(isApp: boolean): void {
  guardFiles({ actor, isApp });
  guardSqlite({ actor, isApp });
  guardSignals(actor);
  if (isMainThread) execveAsProgram();
  beforeProgram((command) => actor() === 'lockbench' || requireConsent(command));
  const preload = join(import.meta.dirname, '../backups/thread-preload.js');
  around(threads, 'Worker', (args, go) => {
    if (actor() === 'lockbench') return go(args);
    const [file, options = {}] = args as [unknown, WorkerOptions?];
    const execArgv = ['--require', preload, ...(options.execArgv ?? loaderFlags())];
    return withBackupsInThread(() => withConsentInThread(() => go([file, { ...options, execArgv }])));
  });
  syncBuiltinESMExports();
}

/**
 * Call it before the user's code loads. Only the first call counts.
 * @param app Null unless the user's file is an application test.
 */
export function guardUserCode(app: AppRules | null = null): void {
  if (isInstalled) return;
  isInstalled = true;
  guardFilesInThreads(app !== null);
  guardStarts(app);
  syncBuiltinESMExports();
  // A worker can get its first job while the app is still starting.
  onBullmqWorker((worker) => {
    if ('processJob' in worker) around(worker, 'processJob', (args, go) => runAs('background', () => go(args)));
  });
  traceWork(app);
}
