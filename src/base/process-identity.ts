/**
 * Identifies a process by its ID, start time and working directory. The ID alone is not enough, because the operating
 * system may give the ID of an ended process to a new one.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

const toolLimitMs = 2_000;

/**
 * Returns the start time of a process, or null if the process has ended. The format depends on the operating system, so
 * use the result only for comparisons.
 */
export function startTimeOf(pid: number): string | null {
  if (process.platform !== 'linux') return runTool('ps', ['-o', 'lstart=', '-p', String(pid)]);
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // Skips the name of the program, because it may contain spaces. After the name, `fields[0]` is the state of the
    // process, and `fields[19]` is its start time (see `man 5 proc`).
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    // A zombie process (Z) has ended, but its parent has not read the exit code yet.
    return fields[0] === 'Z' ? null : (fields[19] ?? null);
  } catch {
    return null;
  }
}

function workingFolderOf(pid: number): string | null {
  if (process.platform !== 'linux') {
    const lines = runTool('lsof', ['-a', '-p', String(pid), '-d', 'cwd', '-Fn'])?.split('\n');
    return lines?.find((line) => line.startsWith('n'))?.slice(1) ?? null;
  }
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    return null;
  }
}

/**
 * Returns whether `pid` is still the same process, and not a new process with the same ID. Compares the start time, and
 * checks that the process works in `folder` or in a folder inside it.
 */
export function isSameProcess(pid: number, startTime: string, folder: string): boolean {
  return startTimeOf(pid) === startTime && worksIn(pid, folder);
}

function worksIn(pid: number, folder: string): boolean {
  const workingFolder = workingFolderOf(pid)?.replace(/ \(deleted\)$/, '');
  return workingFolder === folder || workingFolder?.startsWith(`${folder}/`) === true;
}

/** Returns the IDs of all processes that work in `folder` or in a folder inside it. */
export function processesWorkingIn(folder: string): readonly number[] {
  // Without /proc, one call of `lsof` lists the working folders of all processes. A call per process would be too slow.
  const candidates =
    process.platform === 'linux'
      ? readdirSync('/proc').filter((name) => /^\d+$/.test(name))
      : (runTool('lsof', ['-d', 'cwd', '-Fpn']) ?? '')
          .split(/^p/m)
          .flatMap((entry) => (entry.includes(`\nn${folder}`) ? entry.split('\n', 1) : []));
  return candidates.map(Number).filter((pid) => worksIn(pid, folder));
}

export function processTreeOf(pid: number): readonly number[] {
  const childrenOf = process.platform === 'linux' ? childrenInProc : childrenInSnapshot();
  const family = [pid];
  for (const member of family) family.push(...childrenOf(member));
  return family;
}

/** Lists all processes with one call of `ps`, because each call blocks this thread for several ms. */
function childrenInSnapshot(): (pid: number) => number[] {
  const lines = runTool('ps', ['-A', '-o', 'pid=', '-o', 'ppid='])?.split('\n') ?? [];
  const pairs = lines.map((line) => line.trim().split(/\s+/).map(Number));
  return (pid) => pairs.filter(([, parent]) => parent === pid).map(([child]) => child);
}

function childrenInProc(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ').filter(Boolean).map(Number);
  } catch {
    return [];
  }
}

/** Kills a process and all its child processes. Freezes the process first, so that it cannot start new ones. */
export function killProcessTree(pid: number): void {
  signalTo(pid, 'SIGSTOP');
  const family = processTreeOf(pid);
  for (const member of family) signalTo(member, 'SIGKILL');
}

export function signalTo(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // Ignores the error, because the process has already ended.
  }
}

export function killSession(pid: number): void {
  for (const target of [-pid, pid]) signalTo(target, 'SIGKILL');
}

function runTool(name: string, args: readonly string[]): string | null {
  try {
    const text = execFileSync(name, args, {
      encoding: 'utf8',
      timeout: toolLimitMs,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    return text.trim() === '' ? null : text.trim();
  } catch {
    return null;
  }
}
