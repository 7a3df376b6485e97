/** Measures how busy this thread is, because a busy worker can distort the results. */
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import { after, nowMs, nowNs } from '../../base/clock.js';
import { threadTimes } from '../../base/thread-times.js';
import { windowIndex } from '../record/shared.js';
import type { WorkerReport } from './protocol.js';
import { StarvationWatch } from '../../base/starvation.js';

/**
 * Resolution of Node's event loop monitor. The monitor adds this value to each delay, so it has to be subtracted from
 * the results.
 */
const resolutionMs = 10;
const checkEveryMs = 20;
const checksPerReport = 5;
/**
 * CPU usage that separates a busy worker from a paused one. If a timer fires late and the CPU usage was below this
 * value, the worker counts as paused.
 */
const busyShare = 0.5;
/** The 99th percentile of the event loop delay is reported only if at least this many delays were recorded. */
const minDelays = 100;

export type ThreadUsage = Pick<
  WorkerReport,
  | 'eventLoopUtilisation'
  | 'eventLoopDelayUsP99'
  | 'eventLoopDelayMsMax'
  | 'cpuNs'
  | 'queuedNs'
  | 'pacerCpuNs'
  | 'standstillMs'
  | 'starved'
>;

interface Sample {
  readonly loop: ReturnType<typeof performance.eventLoopUtilization>;
  readonly times: ReturnType<typeof threadTimes>;
  readonly pacerTimes: ReturnType<typeof threadTimes>;
}

/** Time at which the timer of `watchThread` last ran. Infinity while this thread is not watched. */
let lastTimerMs = Infinity;

/** A timer that runs this many ms too late shows a stall of its thread. */
const leastStallMs = 50;
let lastStallEndMs = -Infinity;

const isTimerOverdue = (atMs: number): boolean => atMs - lastTimerMs > checkEveryMs + leastStallMs;

/** Returns whether the event loop must run, so that the timer of `watchThread` stays on time. */
export const isTimerLate = (atMs: number): boolean => atMs - lastTimerMs > checkEveryMs + 2;

/** Returns true if this thread has stalled since `ms`. Also true after the measured time, when nothing would notice it. */
export function mayHaveStalledSince(ms: number): boolean {
  return lastStallEndMs > ms || isTimerOverdue(nowMs());
}

/** Returns true if the timer of `watchThread` has not run since `ms`, as in a thread that got no CPU core. */
export function isBlockedSince(ms: number): boolean {
  return lastTimerMs <= ms;
}

/**
 * Measures how busy this thread is, until the returned function is called.
 * @param pacerThread ID of the timer thread that starts operations at a fixed rate. Null if there is none.
 * @param onBusy Called ten times per second with the total time in ms for which the event loop was busy.
 * @param onEdge Called when the measurement has begun, and again when it has ended.
 */
export function watchThread(
  window: Float64Array,
  pacerThread: number | null,
  onBusy: (ms: number) => void,
  onEdge: () => void = () => {},
): () => ThreadUsage {
  const sample = (): Sample => ({
    loop: performance.eventLoopUtilization(),
    times: threadTimes(),
    pacerTimes: pacerThread === null ? null : threadTimes(pacerThread),
  });
  const delays = monitorEventLoopDelay({ resolution: resolutionMs });
  let begin = sample();
  let opened = false;
  let end: Sample | null = null;
  let stopChecking = (): void => {};
  let lastCheck = { atMs: nowMs(), cpuMs: cpuMs() };
  let standstillMs = 0;
  let checks = 0;
  const starvation = new StarvationWatch(500, () => [threadTimes()]);
  const check = (): void => {
    const now = nowNs();
    starvation.look(now);
    const last = lastCheck;
    lastCheck = { atMs: now / 1e6, cpuMs: cpuMs() };
    if (isTimerOverdue(lastCheck.atMs)) lastStallEndMs = lastCheck.atMs;
    lastTimerMs = lastCheck.atMs;
    const passedMs = lastCheck.atMs - last.atMs;
    if (lastCheck.cpuMs - last.cpuMs < busyShare * passedMs)
      standstillMs = Math.max(standstillMs, passedMs - checkEveryMs);
    if (checks++ % checksPerReport === 0) onBusy(performance.eventLoopUtilization().active);
    if (!opened && now >= window[windowIndex.openNs]) {
      opened = true;
      begin = sample();
      delays.enable();
      onEdge();
    }
    if (now < window[windowIndex.closeNs]) stopChecking = after(checkEveryMs, check);
    else {
      end = sample();
      onEdge();
    }
  };
  check();
  return () => {
    stopChecking();
    lastTimerMs = Infinity;
    end ??= sample();
    delays.disable();
    const p99Us = delays.count < minDelays ? null : Math.max(0, delays.percentile(99) / 1000 - resolutionMs * 1000);
    return {
      eventLoopUtilisation: performance.eventLoopUtilization(end.loop, begin.loop).utilization,
      eventLoopDelayUsP99: p99Us,
      eventLoopDelayMsMax: delays.count === 0 ? null : Math.max(0, delays.max / 1e6 - resolutionMs),
      standstillMs,
      starved: starvation.periods,
      cpuNs: difference(begin.times?.cpuNs, end.times?.cpuNs),
      queuedNs: difference(begin.times?.queuedNs, end.times?.queuedNs),
      pacerCpuNs: difference(begin.pacerTimes?.cpuNs, end.pacerTimes?.cpuNs),
    };
  };
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function difference(beginNs: number | undefined, endNs: number | undefined): number | null {
  return beginNs === undefined || endNs === undefined ? null : endNs - beginNs;
}
