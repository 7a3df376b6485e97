/**
 * Pins a simulation process and its Redis servers to one CPU core. These processes take turns, so sharing a core is
 * faster than waking another one. This optimisation is skipped if `taskset` is missing.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** Index of the field `processor` in /proc/PID/stat, counted after the name of the program. */
const processorField = 36;
/** CPU cores that this process has already assigned to a simulation. */
const taken = new Set<number>();

/** Parses a Linux CPU list, such as "0-3,8", into core numbers. */
export function coresIn(list: string): readonly number[] {
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
}

/**
 * Returns a CPU core that is not yet assigned to a simulation. Prefers the core on which process `pid` last ran,
 * because the other cores may be busy.
 */
function freeCore(pid: number): number | undefined {
  try {
    const current = Number(readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')[processorField]);
    const [, allowed = ''] = /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
    return [current, ...coresIn(allowed)].find((core) => !taken.has(core));
  } catch {
    return undefined;
  }
}

/**
 * Pins the main threads of the given processes to one CPU core. Returns a function that frees the core for another
 * simulation.
 */
export async function shareCore(pids: readonly number[]): Promise<() => void> {
  const core = freeCore(pids[0]!);
  if (core === undefined) return () => {};
  taken.add(core);
  const move = (pid: number): Promise<unknown> =>
    new Promise((done) => execFile('taskset', ['-pc', String(core), String(pid)], done));
  await Promise.allSettled(pids.map(move));
  return () => void taken.delete(core);
}
