/**
 * Keeps a runner and its servers on one processor core. They never work at the same time, and waking another core for each
 * command takes longer than the command. This changes only the speed, so it is left out if the program `taskset` is missing.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** Index of the field `processor` in /proc/PID/stat, counted after the name of the program. */
const processorField = 36;
/** The cores of the searches of this process. */
const taken = new Set<number>();

/** Reads a list such as "0-3,8". */
export function coresIn(list: string): readonly number[] {
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
}

/** Prefers the core that the system has chosen for the process, because other programs may use the others. */
function freeCore(pid: number): number | undefined {
  try {
    const current = Number(readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')[processorField]);
    const [, allowed = ''] = /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
    return [current, ...coresIn(allowed)].find((core) => !taken.has(core));
  } catch {
    return undefined;
  }
}

/** Moves the main threads of the processes to one core. Returns a function that lets another search have this core. */
export async function shareCore(pids: readonly number[]): Promise<() => void> {
  const core = freeCore(pids[0]!);
  if (core === undefined) return () => {};
  taken.add(core);
  const move = (pid: number): Promise<unknown> =>
    new Promise((done) => execFile('taskset', ['-pc', String(core), String(pid)], done));
  await Promise.allSettled(pids.map(move));
  return () => void taken.delete(core);
}
