/** Reads CPU times from /proc on Linux. On other systems, all functions return null. */
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { sum } from './sum.js';

export interface ScheduleTimes {
  readonly cpuNs: number;
  readonly queuedNs: number;
}

/**
 * Returns the CPU time of a thread, and the time for which it waited for a CPU core.
 * @param thread ID of the thread. Default: the calling thread
 */
export function threadTimes(thread?: number): ScheduleTimes | null {
  return read(`/proc/${thread === undefined ? 'thread-self' : `self/task/${thread}`}/schedstat`);
}

export function mainThreadTimes(pid: number): ScheduleTimes | null {
  return read(`/proc/${pid}/schedstat`);
}

/** The unit of the times in `/proc/PID/stat`. */
const tickNs = 1e7;

/** Returns the parent of a process, its CPU time, and that of its child processes that have ended. */
function processStat(pid: number): { parent: number; cpuNs: number; endedNs: number } | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const timeNs = (at: number): number => (Number(fields[at]) + Number(fields[at + 1])) * tickNs;
    return { parent: Number(fields[1]), cpuNs: timeNs(11), endedNs: timeNs(13) };
  } catch {
    return null;
  }
}

/** Returns the CPU time of the child processes of `pid` that have ended, or 0 if it cannot be read. */
export const endedChildrenCpuNs = (pid: number): number => processStat(pid)?.endedNs ?? 0;

/** Returns the CPU time of this process and all its descendants, such as servers and workers. */
export function processTreeCpuNs(): number | null {
  if (processStat(process.pid) === null) return null;
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  const stats = new Map(pids.map((pid) => [pid, processStat(pid)]));
  const children = Map.groupBy(pids, (pid) => stats.get(pid)?.parent);
  const treeNs = (pid: number): number => {
    const { cpuNs = 0, endedNs = 0 } = stats.get(pid) ?? {};
    return cpuNs + endedNs + sum(children.get(pid) ?? [], treeNs);
  };
  return treeNs(process.pid);
}

/** Returns the CPU time and the waiting time of a process, summed over all its threads. */
export function processTimes(pid: number): ScheduleTimes | null {
  let cpuNs = 0;
  let queuedNs = 0;
  try {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const times = read(`/proc/${pid}/task/${thread}/schedstat`);
      cpuNs += times?.cpuNs ?? 0;
      queuedNs += times?.queuedNs ?? 0;
    }
  } catch {
    return null;
  }
  return { cpuNs, queuedNs };
}

function read(file: string): ScheduleTimes | null {
  try {
    const [cpuNs, queuedNs] = readFileSync(file, 'utf8').split(' ').map(Number);
    return { cpuNs, queuedNs };
  } catch {
    return null;
  }
}

export interface MachineTimes {
  readonly busy: number;
  /** Steal time: CPU time that the host gave to other virtual machines. Included in `busy`. */
  readonly steal: number;
  readonly total: number;
}

/** Returns the CPU times since the start of the machine, summed over all cores. The unit is clock ticks. */
export function machineTimes(): MachineTimes | null {
  try {
    const fields = readFileSync('/proc/stat', 'utf8').split('\n', 1)[0].trim().split(/\s+/).slice(1, 9).map(Number);
    const total = sum(fields);
    return { busy: total - fields[3] - fields[4], steal: fields[7] ?? 0, total };
  } catch {
    return null;
  }
}

/**
 * Returns the share of the last ten seconds in which at least one task had to wait for a CPU core (0 to 1). Null if the
 * kernel does not report this.
 */
export function cpuPressure(): number | null {
  try {
    const found = /^some avg10=([\d.]+)/.exec(readFileSync('/proc/pressure/cpu', 'utf8'));
    return found === null ? null : Number(found[1]) / 100;
  } catch {
    return null;
  }
}

/**
 * Makes the timers of the calling thread more precise. By default, Linux may fire a timer 50 us too late. Returns the
 * ID of the thread, or null if the system does not support this.
 */
export function reduceTimerSlack(): number | null {
  try {
    const thread = Number(readlinkSync('/proc/thread-self').split('/').at(-1));
    writeFileSync(`/proc/${thread}/timerslack_ns`, '1');
    return thread;
  } catch {
    return null;
  }
}
