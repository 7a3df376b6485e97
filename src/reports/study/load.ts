/** Finds the load at which waiting times begin to rise sharply. The code calls this point the bend of the curve. */
import type { RunResult } from '../../contract/index.js';
import { rateReached } from '../../measure/metrics/run-validity.js';
import type { Study } from '../../measure/studies/study.js';
import { isValid, resultsOf } from './measured.js';

/** A waiting time counts as sharply higher if it exceeds this multiple of the waiting time at the lowest load. */
export const bendFactor = 3;

/** Returns the highest percentile that all runs of the study have. A p99 needs at least 1,000 requests. */
export function highPercentile(study: Study): 'p99' | 'p90' {
  const runs = resultsOf(study).flatMap(({ result }) => result.runs);
  return runs.every(({ waitUs }) => waitUs.p99 !== null) ? 'p99' : 'p90';
}

/**
 * Returns the valid runs that have a measured load and enough samples for the percentile. Also keeps runs that missed
 * their `--rate`, because they show the limit of the lock.
 */
export function runsWith(percentile: 'p99' | 'p90', found: readonly (RunResult | null)[]): readonly RunResult[] {
  return found
    .flatMap((run) => run ?? [])
    .filter((run) => loadHz(run) !== null && run.waitUs[percentile] !== null && (isValid(run) || !rateReached(run)));
}

/** Returns the requests per second that clients really made. Without `--rate`, returns the locks per second. */
export function loadHz({ load, throughputHz }: RunResult): number | null {
  return load.achievedHz ?? throughputHz;
}

/**
 * Returns the first run of the final stretch of slow runs, or null if the last run is not slow. A run is slow if it
 * missed its rate, or if clients wait more than `bendFactor` times as long as in the first run. A slow run between fast
 * ones is ignored as noise.
 * @param runs Sorted by rising load
 */
export function bendOf(runs: readonly RunResult[], percentile: 'p99' | 'p90'): RunResult | null {
  const isSlow = (run: RunResult): boolean =>
    !rateReached(run) || run.waitUs[percentile]! > bendFactor * runs[0].waitUs[percentile]!;
  const last = runs.findLastIndex((run) => !isSlow(run));
  return runs[last + 1] ?? null;
}
