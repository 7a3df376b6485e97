/**
 * Measures a free lock under a light load. The uncontended phase runs all clients at full speed, so its times include
 * the wait behind the other clients of a worker, and grow with their number.
 */
import { withEnoughSamples } from './enough-samples.js';
import type { MeasuredRound } from './measure.js';
import { runRound } from './run-round.js';
import { summariseRound } from './round-summary.js';
import type { Plan } from '../../contract/index.js';
import { mergedHistogram } from '../record/histogram.js';
import { repeated, type TimeRange } from '../../base/time-range.js';

const windowMs = 150;
const longestWindowMs = 500;
/** After the full load, the first rounds with one client are slower, so they do not count. */
const warmupTurns = 4;
/** The measured rounds of all locks together, and the fewest for each lock. */
const [allTurns, leastTurns] = [7, 3];

/** Returns how many rounds each lock gets with one set of workers. A short run gets fewer. */
export function lightTurns({ zonesMs, durationMs }: Plan, locks: number): { warmup: number; measured: number } {
  if (zonesMs !== undefined) return { warmup: 0, measured: 1 };
  const most = Math.floor(durationMs / 4 / windowMs);
  const measured = Math.min(most, Math.max(leastTurns, Math.ceil(allTurns / locks)));
  return { warmup: Math.min(most, warmupTurns), measured: Math.max(1, measured) };
}

/** Returns the time for all rounds of one set of workers. With `--latency`, a median can need more and longer ones. */
export function lightLoadTime(plan: Plan, locks: number): TimeRange {
  if (plan.zonesMs !== undefined) return [0, 2000 * locks];
  const { warmup, measured } = lightTurns(plan, locks);
  const mostMs = plan.latencyMs.some((ms) => ms > 0) ? longestWindowMs : windowMs;
  return repeated([windowMs + 25, mostMs + 50], (warmup + measured) * locks);
}

/**
 * Measures one more round, and returns the histogram of all times so far. Null if they cannot be measured.
 * @param full A finished round of the uncontended phase, whose workers still run.
 * @param isLast True to go on until there are enough samples for a median.
 */
export async function measureLightLoad(
  full: MeasuredRound,
  soFar: Float64Array | null,
  isLast: boolean,
): Promise<Float64Array | null> {
  const { spec } = full;
  const { plan, strategy, signal, observer } = spec;
  if (full.measured.lost.length > 0) return null;
  if (plan.zonesMs !== undefined) return timesInZones(full, 'service');
  const { result } = summariseRound(full);
  // A lock that is kept after its job is not free when the same client asks again.
  if (result.locks === 0 || strategy.isKeptAfterJob === true) return null;
  const cycleMs = (result.windowMs * plan.workers * plan.contenders) / result.locks;
  const durationMs = Math.min(longestWindowMs, Math.max(windowMs, 5 * cycleMs));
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
  const times = await measureOneClient();
  if (times === null) return soFar;
  const all = soFar === null ? times : mergedHistogram([soFar, times]);
  return isLast ? withEnoughSamples(all, durationMs, measureOneClient) : all;
}

/**
 * Returns the times of a round of free locks with zones, whose load is light already. Repeats the round if it has too
 * few locks for a median. Null if no client got a lock.
 */
export async function timesInZones(first: MeasuredRound, latency: 'service' | 'wait'): Promise<Float64Array | null> {
  const { spec } = first;
  const { plan, strategy, signal, observer } = spec;
  const { result, histograms } = summariseRound(first);
  if (result.grants === 0) return null;
  let { locks } = result;
  let last = first;
  const times = await withEnoughSamples(histograms[latency], plan.durationMs, async () => {
    if (signal.aborted || strategy.isKeptAfterJob === true || last.measured.lost.length > 0) return null;
    last = await runRound({ ...spec, round: 0, secondsFolder: null, observer: { ...observer, tick: () => {} } });
    const further = summariseRound(last);
    locks += further.result.locks;
    return further.histograms[latency];
  });
  return locks === 0 ? null : times;
}

function timesOf(round: MeasuredRound): Float64Array | null {
  const { result, histograms } = summariseRound(round);
  return result.grants === 0 || round.measured.lost.length > 0 ? null : histograms.service;
}
