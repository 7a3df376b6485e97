/** Lets tests look at processes. Linux has /proc for this, and other systems have the programs `ps` and `lsof`. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

const hasProc = process.platform === 'linux';

export interface RunningProcess {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

function outputOf(program: string, ...words: readonly string[]): { readonly pid: number; readonly lines: string[] } {
  const { pid, stdout, error } = spawnSync(program, words, { encoding: 'utf8', maxBuffer: 2 ** 26 });
  if (error !== undefined) throw error;
  return { pid, lines: stdout.split('\n').filter(Boolean) };
}

/** Returns the result of `read`, or null if it throws. Reading from /proc fails if the process has just ended. */
function unlessEnded<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

/** Returns all processes that have not ended. */
export function runningProcesses(): readonly RunningProcess[] {
  if (hasProc)
    return readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .flatMap(
        (pid) =>
          unlessEnded(() => {
            const [state, parent] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ');
            const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
            return state === 'Z' ? null : { pid: Number(pid), parent: Number(parent), command };
          }) ?? [],
      );
  const ps = outputOf('ps', '-A', '-ww', '-o', 'pid=', '-o', 'ppid=', '-o', 'state=', '-o', 'args=');
  return ps.lines.flatMap((line) => {
    const [, pid, parent, state, command = ''] = /^\s*(\d+)\s+(\d+)\s+(\S)\S*\s+(.*)$/.exec(line) ?? [];
    return state === undefined || state === 'Z' || Number(pid) === ps.pid
      ? []
      : { pid: Number(pid), parent: Number(parent), command };
  });
}

/** Returns the command line of a process. Empty if it has ended. */
export function commandOf(pid: number): string {
  return runningProcesses().find((one) => one.pid === pid)?.command ?? '';
}

/** Returns the working directory of each process that this user may inspect, by process ID. */
export function workingFolders(): ReadonlyMap<number, string> {
  const folders = new Map<number, string>();
  if (hasProc)
    for (const { pid } of runningProcesses())
      folders.set(pid, unlessEnded(() => readlinkSync(`/proc/${pid}/cwd`)) ?? '');
  else {
    const lsof = outputOf('lsof', '-d', 'cwd', '-Fpn');
    let pid = 0;
    for (const line of lsof.lines)
      if (line.startsWith('p')) pid = Number(line.slice(1));
      else if (line.startsWith('n') && pid !== lsof.pid) folders.set(pid, line.slice(1));
  }
  return folders;
}

/** Returns the TCP ports on which this process listens. */
export function listeningPorts(): readonly number[] {
  if (!hasProc)
    return outputOf('lsof', '-a', '-nP', '-p', String(process.pid), '-iTCP', '-sTCP:LISTEN', '-Fn').lines.flatMap(
      (line) => (line.startsWith('n') ? Number(line.split(':').at(-1)) : []),
    );
  const table = readFileSync('/proc/self/net/tcp', 'utf8').trim().split('\n').slice(1);
  const ports = new Map(
    table
      .map((line) => line.trim().split(/\s+/))
      .filter((fields) => fields[3] === '0A')
      .map((fields) => [`socket:[${fields[9]}]`, Number.parseInt(fields[1]!.split(':')[1]!, 16)]),
  );
  return readdirSync('/proc/self/fd').flatMap(
    (fd) => ports.get(unlessEnded(() => readlinkSync(`/proc/self/fd/${fd}`)) ?? '') ?? [],
  );
}
