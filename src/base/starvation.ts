/** Tells a slow process from one that gets no CPU, so that a missed deadline does not blame a lock for a busy machine. */
import { availableParallelism, loadavg } from 'node:os';
import { after, nowMs } from './clock.js';
import { mainThreadTimes, threadTimes, type ScheduleTimes } from './thread-times.js';

/** A thread is starved if it gets less than this share of a core. Beside one other busy thread, it gets a half. */
const leastCoreShare = 0.15;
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

export interface Period {
  readonly fromNs: number;
  readonly toNs: number;
}

/** A thread that mostly sleeps can get a small share of a core and still be on time. It must also wait this share of the time. */
const leastWaitShare = 0.4;

/** Records the periods in which one of several threads or processes was starved. */
export class StarvationWatch {
  readonly periods: Period[] = [];
  #lastNs = -Infinity;
  #last: readonly (ScheduleTimes | null)[] = [];

  /** @param read Returns null for times that the system does not report. The load average then decides. */
  constructor(
    private readonly everyMs: number,
    private readonly read: () => readonly (ScheduleTimes | null)[],
  ) {}

  look(toNs: number): void {
    const [fromNs, before] = [this.#lastNs, this.#last];
    if (toNs - fromNs < this.everyMs * 1e6) return;
    [this.#lastNs, this.#last] = [toNs, this.read()];
    const isStarved = before.some((begin, at) => {
      const end = this.#last[at];
      if (begin === null || end === null)
        return threadTimes() === null && availableParallelism() / loadavg()[0] < leastCoreShare;
      const [cpuNs, queuedNs] = [end.cpuNs - begin.cpuNs, end.queuedNs - begin.queuedNs];
      return queuedNs >= leastWaitShare * (toNs - fromNs) && cpuNs < leastCoreShare * (cpuNs + queuedNs);
    });
    if (!isStarved) return;
    const continued = this.periods.at(-1)?.toNs === fromNs ? this.periods.pop() : undefined;
    this.periods.push({ fromNs: continued?.fromNs ?? fromNs, toNs });
  }
}

/** Returns the length in ms of the longest part of `span` that none of the periods touches. */
export function longestClearMs(span: Period, periods: readonly Period[]): number {
  let clearSinceNs = span.fromNs;
  let longestNs = 0;
  for (const { fromNs, toNs } of periods.toSorted((one, other) => one.fromNs - other.fromNs)) {
    longestNs = Math.max(longestNs, Math.min(fromNs, span.toNs) - clearSinceNs);
    clearSinceNs = Math.max(clearSinceNs, toNs);
  }
  return Math.max(longestNs, span.toNs - clearSinceNs) / 1e6;
}
