/** Measures the CPU time of servers and workers, and decides which of them limited the throughput. */
import type { Resources } from '../../contract/index.js';
import { endedChildrenCpuNs, machineTimes, processTimes, type ScheduleTimes } from '../../base/thread-times.js';
import type { WorkerReport } from '../worker/protocol.js';
import { sum } from '../../base/sum.js';

/** A thread that uses more than 85 % of a CPU core counts as fully loaded. */
const fullCore = 0.85;
export const fullMachine = 0.95;

/** CPU times of a server process. If the server is restarted, it gets a new `pid`, and its times start from 0 again. */
interface ServerTimes extends ScheduleTimes {
  readonly pid: number;
}

export interface UsageSample {
  readonly servers: readonly (ServerTimes | null)[];
  readonly machine: ReturnType<typeof machineTimes>;
}

/**
 * Reads the CPU times of the servers and of the machine.
 * @param families Process IDs of each server: first its main process, then its child processes.
 */
export function sampleUsage(families: readonly (readonly number[])[]): UsageSample {
  return { servers: families.map(timesOf), machine: machineTimes() };
}

function timesOf([pid, ...children]: readonly number[]): ServerTimes | null {
  const own = pid === undefined ? null : processTimes(pid);
  if (pid === undefined || own === null) return null;
  const all = [own, ...children.flatMap((child) => processTimes(child) ?? [])];
  // PostgreSQL has a process for each connection, whose time would be lost when it closes.
  const endedNs = children.length > 0 ? endedChildrenCpuNs(pid) : 0;
  return { pid, cpuNs: sum(all, ({ cpuNs }) => cpuNs) + endedNs, queuedNs: sum(all, ({ queuedNs }) => queuedNs) };
}

/**
 * Returns the CPU time that a server used between two samples. Returns null if a sample is missing or the server was
 * restarted.
 */
function between(before: ServerTimes | null, after: ServerTimes | null): ScheduleTimes | null {
  if (before === null || after === null || before.pid !== after.pid) return null;
  return { cpuNs: Math.max(0, after.cpuNs - before.cpuNs), queuedNs: Math.max(0, after.queuedNs - before.queuedNs) };
}

/** Returns the CPU time in ms of the busiest server process between two samples. Null if one cannot be seen. */
export function busiestServerMs(begin: UsageSample, end: UsageSample): number | null {
  const times = end.servers.map((one, at) => (between(begin.servers[at], one)?.cpuNs ?? NaN) / 1e6);
  return sumKnown(times) && Math.max(...times);
}

export interface UsageInput {
  readonly begin: UsageSample;
  readonly end: UsageSample;
  readonly windowMs: number;
  readonly grants: number;
  readonly reports: readonly WorkerReport[];
  /**
   * CPU time of each server in ms. Only used for servers in containers or on other machines, which report this time
   * themselves.
   */
  readonly serverCpuMs: readonly number[];
}

type ServerUsage = Pick<UsageInput, 'begin' | 'end' | 'serverCpuMs'>;

/** Returns the CPU time of each server in ms, or NaN where it is unknown. */
function cpuMsOfServers({ begin, end, serverCpuMs }: ServerUsage): readonly number[] {
  return end.servers.map((times, at) => {
    if (times === null) return serverCpuMs[at] ?? NaN;
    return (between(begin.servers[at], times)?.cpuNs ?? NaN) / 1e6;
  });
}

/** Returns the CPU use of the busiest server, where 1 is one core. Null unless that of every server is known. */
export function busiestServerShare(usage: ServerUsage, windowMs: number): number | null {
  const serversMs = cpuMsOfServers(usage);
  return sumKnown(serversMs) === null ? null : largestShare(serversMs, windowMs);
}

export function resourcesUsed({ begin, end, windowMs, grants, reports, serverCpuMs }: UsageInput): Resources {
  const passed = end.servers.map((times, i) => between(begin.servers[i], times));
  const serversMs = cpuMsOfServers({ begin, end, serverCpuMs });
  const workerCpuMs = reports.map((report) => (report.cpuNs === null ? NaN : report.cpuNs / 1e6));
  const pacerCpuMs = reports.flatMap(({ pacerCpuNs }) => (pacerCpuNs === null ? [] : pacerCpuNs / 1e6));
  const queuedMs = [
    ...passed.map((times) => (times === null ? NaN : times.queuedNs / 1e6)),
    ...reports.map((report) => (report.queuedNs === null ? NaN : report.queuedNs / 1e6)),
  ];
  const busy = machineBusyRatio(begin, end);
  const utilisation = reports.length > 0 ? Math.max(...reports.map((report) => report.eventLoopUtilisation)) : null;
  const delays = reports.flatMap((report) => report.eventLoopDelayUsP99 ?? []);
  const perGrant = (totalMs: number | null): number | null =>
    totalMs === null || grants === 0 ? null : (totalMs * 1000) / grants;
  return {
    limitedBy: limitedBy(largestShare(workerCpuMs, windowMs), utilisation, largestShare(serversMs, windowMs), busy),
    generatorUsPerCycle: perGrant(sumKnown([...workerCpuMs, ...pacerCpuMs])),
    serverUsPerCycle: perGrant(sumKnown(serversMs)),
    machineBusyRatio: busy,
    runQueueWaitRatio: atMostOne(largestShare(queuedMs, windowMs)),
    eventLoopUtilisation: utilisation,
    eventLoopDelayUsP99: delays.length > 0 ? Math.max(...delays) : null,
    pacerCpuRatio: pacerCpuMs.length > 0 && windowMs > 0 ? sum(pacerCpuMs) / windowMs : null,
  };
}

export function machineBusyRatio({ machine: before }: UsageSample, { machine: after }: UsageSample): number | null {
  return before === null || after === null || after.total <= before.total
    ? null
    : (after.busy - before.busy) / (after.total - before.total);
}

/**
 * Returns the bottleneck between two CPU samples: the workers, a server, the machine or the lock itself.
 * @param utilisation Event loop utilisation of the busiest worker, from 0 to 1.
 */
export function limitBetween(
  begin: UsageSample,
  end: UsageSample,
  ms: number,
  utilisation: number,
): Resources['limitedBy'] {
  const serversMs = end.servers.map((times, i) => (between(begin.servers[i], times)?.cpuNs ?? NaN) / 1e6);
  return limitedBy(null, utilisation, largestShare(serversMs, ms), machineBusyRatio(begin, end));
}

function limitedBy(
  generator: number | null,
  utilisation: number | null,
  server: number | null,
  machine: number | null,
): Resources['limitedBy'] {
  if ((generator ?? 0) > fullCore) return 'generator';
  if ((server ?? 0) > fullCore) return 'server';
  if ((machine ?? 0) > fullMachine) return 'machine';
  // On a busy machine, a worker can get less than a full CPU core. If its event loop has no free time, the worker still
  // limits the throughput.
  if ((utilisation ?? 0) > fullCore) return 'generator';
  return generator === null && utilisation === null ? 'unknown' : 'lock';
}

/** Caps a ratio at 1. A ratio of waiting time can be higher, because it is a sum over several threads. */
function atMostOne(ratio: number | null): number | null {
  return ratio === null ? null : Math.min(1, ratio);
}

function sumKnown(values: readonly number[]): number | null {
  return values.length > 0 && values.every((value) => !Number.isNaN(value)) ? sum(values) : null;
}

/** Returns the largest value divided by `windowMs`, or null if no value is known. */
function largestShare(valuesMs: readonly number[], windowMs: number): number | null {
  const known = valuesMs.filter((value) => !Number.isNaN(value));
  return known.length > 0 && windowMs > 0 ? Math.max(...known) / windowMs : null;
}
