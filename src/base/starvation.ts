/** Tells a slow process from one that gets no CPU, so that a missed deadline does not blame a lock for a busy machine. */
import { availableParallelism, loadavg } from 'node:os';
import { after, nowMs } from './clock.js';
import { mainThreadTimes } from './thread-times.js';

/** A thread is starved if it gets less than this share of a core. Beside one other busy thread, it gets a half. */
const leastCoreShare = 0.2;
const probeMs = 150;
const tickMs = 250;

/** Keeps this thread busy for a moment, and returns whether the system gave it too little CPU time. */
export function isStarvedNow(): boolean {
  const [startMs, before] = [nowMs(), process.cpuUsage()];
  while (nowMs() < startMs + probeMs);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 < leastCoreShare * (nowMs() - startMs);
}

/**
 * Like `after`, but leaves out the time in which the process `pid` waits for a core, or this process stands still.
 * Without /proc, the load average estimates that time.
 */
export function afterOwnTime(pid: number, ms: number, run: () => void): () => void {
  let leftMs = ms;
  let queuedNs: number | undefined;
  let lastMs = nowMs();
  const tick = (): void => {
    const [beforeMs, beforeNs] = [lastMs, queuedNs];
    [lastMs, queuedNs] = [nowMs(), mainThreadTimes(pid)?.queuedNs];
    if (queuedNs === undefined) leftMs -= tickMs * Math.min(1, availableParallelism() / loadavg()[0]);
    else leftMs -= Math.min(tickMs, lastMs - beforeMs - (queuedNs - (beforeNs ?? queuedNs)) / 1e6);
    stop = leftMs > 0 ? after(Math.min(tickMs, ms), tick) : after(0, run);
  };
  let stop = after(Math.min(tickMs, ms), tick);
  return () => stop();
}
