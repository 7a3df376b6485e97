/**
 * Recognises a tenfold slowdown that a comparison has seen but cannot confirm. Noise is no reason to fail, but a
 * difference of this size must not pass either, so the comparison is inconclusive.
 */
import type { StoredTime } from '../../contract/baseline.js';
import { costKinds, isRise, type RunResult } from '../../contract/index.js';
import { shownLoad } from '../../rules/load-options.js';
import { slowdownOf, type Metric } from './evaluate.js';

const times = 10;
/** Watching a lock at full speed makes it up to this many times slower. */
const watchingCost = 2.5;
/** Smaller differences in µs are ignored. One stall of the machine can multiply a mean wait below this size. */
const leastDifferenceUs = { freeLockUs: costKinds['cost.acquire'].by, meanWaitUs: 10_000 };

/** Returns whether the estimate of the candidate's throughput is at most a tenth of the baseline's. */
export function looksTenfoldSlower(metrics: readonly Metric[]): boolean {
  return metrics.some((one) => one.name === 'throughput' && slowdownOf(one).estimate >= Math.log(times));
}

export function timesOf({ freeKey, waitUs, throughputHz }: RunResult): Record<StoredTime, number | null> {
  return { freeLockUs: freeKey?.acquireUs.p50 ?? null, meanWaitUs: waitUs.mean, throughputHz };
}

/** Returns whether only the stored run has the cost of watching in a time. Older results always have it. */
export function wasSlowed(before: RunResult, now: RunResult, name: StoredTime): boolean {
  const [old, current] = [before, now].map((run) => (name === 'freeLockUs' ? run.freeKey : run)?.isWatched);
  return old !== false && current === false;
}

/** Returns the times that are ten times worse in `now`. A time is left out if a different load can explain that. */
export function tenfoldTimes(before: RunResult, now: RunResult): readonly StoredTime[] {
  const [oldLoad, newLoad] = [shownLoad(before), shownLoad(now)];
  const changed = Object.keys(newLoad).filter(
    (option) => option !== '--duration' && oldLoad[option] !== newLoad[option],
  );
  if (changed.includes('--latency') || changed.includes('--zones')) return [];
  const names: StoredTime[] = changed.length === 0 ? ['freeLockUs', 'meanWaitUs', 'throughputHz'] : ['freeLockUs'];
  // A much slower lock can have too few acquires for a median.
  const newTimes = { ...timesOf(now), freeLockUs: timesOf(now).freeLockUs ?? now.freeKey?.acquireUs.mean ?? null };
  return names.filter((name) => {
    const [old, current] = [timesOf(before)[name], newTimes[name]];
    if (old === null || current === null) return false;
    const factor = wasSlowed(before, now, name) ? times / watchingCost : times;
    if (name === 'throughputHz') return old > 0 && old >= factor * current;
    return isRise({ times: factor, by: leastDifferenceUs[name] }, old, current);
  });
}
