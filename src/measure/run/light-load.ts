/**
 * Measures a free lock under a light load. The measurement `free` runs all clients at full speed, so its times include
 * the wait behind the other clients of a worker, and grow with their number.
 */
import { withEnoughSamples } from './enough-samples.js';
import type { MeasuredRound } from './measure.js';
import { runRound } from './run-round.js';
import { windowOf } from './window.js';

const wantedSamples = 40;
const shortestMs = 150;
const longestMs = 500;

/**
 * Returns a histogram of the times to get a free lock. Null if they cannot be measured.
 * @param full A finished round of the measurement `free`, whose workers still run.
 */
export async function measureLightLoad(full: MeasuredRound): Promise<Float64Array | null> {
  const { spec } = full;
  const { plan, strategy, signal, observer } = spec;
  const { result } = windowOf(full);
  if (full.measured.lost.length > 0) return null;
  if (plan.zonesMs !== undefined) return timesInZones(full, 'service');
  if (result.locks === 0) return null;
  // A lock that is kept after its job is not free when the same client asks again.
  if (signal.aborted || strategy.isKeptAfterJob === true) return null;
  const cycleMs = (result.windowMs * plan.workers * plan.contenders) / result.locks;
  const durationMs = Math.min(longestMs, Math.max(shortestMs, wantedSamples * cycleMs));
  const measureOneClient = async (): Promise<Float64Array | null> => {
    if (signal.aborted) return null;
    const light = await runRound({
      ...spec,
      plan: { ...plan, workers: 1, contenders: 1, warmupMs: 0, durationMs },
      round: 0,
      secondsFolder: null,
      observer: { ...observer, tick: () => {} },
    });
    return timesOf(light);
  };
  const first = await measureOneClient();
  return first && withEnoughSamples(first, durationMs, measureOneClient);
}

/**
 * Returns the times of a round of free locks with zones, whose load is light already. Repeats the round if it has too
 * few locks for a median. Null if no client got a lock.
 */
export async function timesInZones(first: MeasuredRound, latency: 'service' | 'wait'): Promise<Float64Array | null> {
  const { spec } = first;
  const { plan, strategy, signal, observer } = spec;
  const { result, histograms } = windowOf(first);
  if (result.grants === 0) return null;
  let { locks } = result;
  let last = first;
  const times = await withEnoughSamples(histograms[latency], plan.durationMs, async () => {
    if (signal.aborted || strategy.isKeptAfterJob === true || last.measured.lost.length > 0) return null;
    last = await runRound({ ...spec, round: 0, secondsFolder: null, observer: { ...observer, tick: () => {} } });
    const further = windowOf(last);
    locks += further.result.locks;
    return further.histograms[latency];
  });
  return locks === 0 ? null : times;
}

function timesOf(round: MeasuredRound): Float64Array | null {
  const { result, histograms } = windowOf(round);
  return result.grants === 0 || round.measured.lost.length > 0 ? null : histograms.service;
}
