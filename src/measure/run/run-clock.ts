/** Estimates how long a run still takes. */
import type { Measurement, Plan } from '../../contract/index.js';
import { nowMs } from '../../base/clock.js';
import type { Observer, Tick } from '../../base/observer.js';
import { lockTestMs } from '../../judge/own-lock/lock-test.js';
import { runsOfPlan } from '../../rules/failover-runs.js';

type Name = Measurement['name'] | 'warmup';

const measurementTitles: Readonly<Record<Name, string>> = {
  warmup: 'warm-up',
  free: 'uncontended',
  hot: 'contended',
  late: 'late releases',
  chosen: '',
};

/**
 * Estimated overhead of one measurement in ms: the warm-up, and the wait for all clients to finish. Real durations
 * replace the estimate once they are known.
 */
const usualExtraMs: Readonly<Record<Name, number>> = { warmup: 0, free: 40, hot: 600, late: 500, chosen: 1000 };
/** Estimated time in ms to start one set of workers. */
const usualStartMs = 500;
const usualWarmupMs = 2000;
/**
 * Estimated fixed overhead of a run in ms: starting the servers, the control run without a lock, and writing the
 * results.
 */
const usualRestMs = 2000;

/** Estimates how long a run takes, in ms. Null if it ends after a number of locks (`--operations`). */
export function expectedMs({
  measurements,
  strategies,
  repeat,
  generations,
  operations,
  faults,
  steadyLimitMs = 0,
}: Plan): number | null {
  if (operations !== null) return null;
  const each = measurements.map((one) => (one.windowMs + usualExtraMs[one.name]) * one.windows * one.generations);
  const lockMs = each.reduce(
    (sum, ms) => sum + ms,
    generations * (usualStartMs + Math.min(usualWarmupMs, steadyLimitMs)),
  );
  const testMs = Math.max(...strategies.map(lockTestMs));
  return usualRestMs + testMs + lockMs * runsOfPlan({ strategies, faults }).length * repeat;
}

interface Progress {
  readonly windowMs: number;
  readonly count: number;
  done: number;
  tookMs: number;
}

export class RunClock {
  readonly #startMs = nowMs();
  readonly #progress: ReadonlyMap<Name, Progress>;

  constructor(plan: Plan) {
    const { measurements, strategies, repeat, steadyLimitMs = 0 } = plan;
    const warmup = {
      name: 'warmup',
      windowMs: Math.min(usualWarmupMs, steadyLimitMs),
      windows: 1,
      generations: plan.generations,
    } as const;
    this.#progress = new Map(
      [warmup, ...measurements].map(({ name, windowMs, windows, generations }) => [
        name,
        { windowMs, count: windows * generations * strategies.length * repeat, done: 0, tookMs: 0 },
      ]),
    );
  }

  finished(name: Name, tookMs: number): void {
    const progress = this.#progress.get(name)!;
    progress.done += 1;
    progress.tookMs += tookMs;
  }

  /**
   * Returns the elapsed time and the estimated total time of the run.
   * @param partMs Time since the current measurement began.
   */
  now(partMs = 0): Pick<Tick, 'elapsedMs' | 'totalMs'> {
    const elapsedMs = nowMs() - this.#startMs;
    let leftMs = -partMs;
    for (const [name, { windowMs, count, done, tookMs }] of this.#progress)
      leftMs += Math.max(0, count - done) * (done > 0 ? tookMs / done : windowMs + usualExtraMs[name]);
    return { elapsedMs, totalMs: elapsedMs + Math.max(0, leftMs) };
  }

  observe(observer: Observer, measurement: Name, operations: number | null): Observer {
    const title = measurementTitles[measurement];
    return {
      ...observer,
      tick: (tick) =>
        observer.tick({
          ...tick,
          label: title === '' ? tick.label : `${tick.label}, ${title}`,
          ...(operations === null ? this.now(tick.elapsedMs) : {}),
        }),
    };
  }
}
