/**
 * The start and the end of the backups of one run. The first process names the folder, and passes it on to its threads
 * and child processes. The folder is created only when there is something to copy.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { documentPath } from '../../base/documents.js';
import { isAbandoned, processTag, systemTempFolder } from '../../base/temp-folder.js';
import { printable } from '../../base/terminal-text.js';
import { journalName, statsOf } from './backup-folder.js';
import { closeBackupFolder } from './close-folder.js';

export interface BackupRun {
  /** The backups go into the first of these folders that can be created. */
  readonly folders: readonly string[];
  /** The wall-clock time at which the run began. */
  readonly startedMs: number;
  /** False if Node.js reports the time of the last change as a file's time of creation. */
  readonly hasBirthTimes: boolean;
}

export const backupVariable = 'LOCKBENCH_BACKUPS';
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const prefix = 'lockbench-backups-';
/** Read at startup, because the caller's test may install fake timers. */
const realNowMs = Date.now;

const inherited = process.env[backupVariable] ?? (getEnvironmentData(backupVariable) as string | undefined);
delete process.env[backupVariable];

/** False in the first process, which also changes files for lockbench itself, or for a program that uses the API. */
export const isStartedByLockbench = inherited !== undefined;

let current = inherited === undefined ? null : (JSON.parse(inherited) as BackupRun);
let runningCalls = 0;
const openRuns = new Set<BackupRun>();

function orNothing(list: () => string[]): string[] {
  try {
    return list();
  } catch {
    return [];
  }
}

function stateFolder(): string {
  const given = process.env['XDG_STATE_HOME'] ?? '';
  return join(isAbsolute(given) ? given : join(homedir(), '.local', 'state'), 'lockbench');
}

function notify(title: string, lines: readonly string[], isSeen = true): void {
  if (lines.length === 0) return;
  const advice = `Before you restore one, read ${documentPath('guards.md')}#your-files`;
  const text = `lockbench: ${title}\n  ${[...lines, advice].map(printable).join('\n  ')}\n`;
  process.stderr.write(text);
  if (isSeen) return;
  try {
    writeFileSync('/dev/tty', text, { flag: 'r+' });
  } catch {
    // The process has no terminal.
  }
}

function nameAbandonedBackups(parent: string): void {
  for (const name of orNothing(() => readdirSync(parent)).filter((one) => one.startsWith(prefix))) {
    const path = join(parent, name);
    const tag = name.slice(prefix.length).replace(/\.kept$/, '');
    // The journal is removed last, so a folder without it has been reported.
    if (!existsSync(join(path, journalName)) || !isAbandoned(path, tag)) continue;
    notify(
      'an earlier run was killed or interrupted after your code had changed these files:',
      closeBackupFolder(path),
    );
  }
}

/** @param startedMs Default: now, rounded up */
export function startBackups(startedMs = realNowMs() + 1): BackupRun {
  const temp = orNothing(() => [systemTempFolder()]);
  const parents = [...orNothing(() => [stateFolder()]), ...temp].filter(isAbsolute);
  for (const parent of parents) nameAbandonedBackups(parent);
  const name = `${prefix}${processTag()}-${randomBytes(3).toString('hex')}`;
  const samples = [...temp, import.meta.dirname].flatMap((path) => statsOf(path) ?? []);
  const hasBirthTimes = samples.some(({ birthtimeMs, ctimeMs }) => birthtimeMs !== ctimeMs);
  const run = { folders: parents.map((parent) => join(parent, name)), startedMs, hasBirthTimes };
  if (openRuns.size === 0) watchForEnd();
  openRuns.add(run);
  return run;
}

/** Names the changed files. Call it after the user's code has ended. */
export function finishBackups(
  run: BackupRun,
  isSeen = true,
  title = 'your code changed files that existed before this run:',
): void {
  openRuns.delete(run);
  const lines = run.folders.flatMap((folder) => closeBackupFolder(folder, isSeen));
  notify(title, lines, isSeen);
  if (openRuns.size > 0) return;
  process.off('exit', finishOpenRuns);
  for (const signal of signals) process.off(signal, finishOnSignal);
}

function watchForEnd(): void {
  process.on('exit', finishOpenRuns);
  for (const signal of signals) process.prependOnceListener(signal, finishOnSignal);
}

/** A signal without a listener ends a process without the event `exit`. */
function finishOnSignal(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) > 0) return;
  // A test runner that reads the standard error ends with the same Ctrl-C.
  for (const run of openRuns) finishBackups(run, process.stderr.isTTY === true);
  process.kill(process.pid, signal);
}

function finishOpenRuns(): void {
  for (const run of openRuns) finishBackups(run);
}

/** Returns the run of this process. Unless `withBackups` has started one, it lasts as long as the process. */
export function currentBackupRun(): BackupRun {
  current ??= startBackups(performance.timeOrigin);
  return current;
}

/** Passes the current run on to the thread that `start` creates. */
export function withBackupsInThread<T>(start: () => T): T {
  setEnvironmentData(backupVariable, JSON.stringify(currentBackupRun()));
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => setEnvironmentData(backupVariable, undefined as never));
  return start();
}

/** Runs a function of the API, and then names the changed files. Calls that overlap share one run. */
export async function withBackups<T>(work: () => Promise<T>): Promise<T> {
  if (isStartedByLockbench) return work();
  if (runningCalls === 0) current = startBackups();
  runningCalls += 1;
  try {
    return await work();
  } finally {
    runningCalls -= 1;
    if (runningCalls === 0) {
      finishBackups(currentBackupRun());
      current = null;
    }
  }
}
