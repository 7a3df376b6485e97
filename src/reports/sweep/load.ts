/** Finds the load at which waiting times begin to rise sharply. The code calls this point the bend of the curve. */
import type { RunResult } from '../../contract/index.js';
import { hasUnderstatedWaits } from '../../measure/metrics/open-requests.js';
import { rateReached } from '../../measure/metrics/run-validity.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { isValid, resultsOf } from './measured.js';

/** A waiting time counts as sharply higher if it exceeds this multiple of the waiting time at the lowest load. */
export const bendFactor = 3;

/** Returns "p99" if every run has enough requests for this percentile (1,000). Otherwise returns "p90". */
export function highPercentile(sweep: Sweep): 'p99' | 'p90' {
  const runs = resultsOf(sweep).flatMap(({ result }) => result.runs);
  return runs.every(({ waitUs }) => waitUs.p99 !== null) ? 'p99' : 'p90';
}

/**
 * Returns the runs that can be plotted as waiting time against load. Drops invalid runs, with one exception: a run that
 * did not reach its `--rate` is kept, because it shows the lock's limit. Understated waits are dropped, because they
 * would make a starving lock look fast.
 */
export function runsWith(percentile: 'p99' | 'p90', found: readonly (RunResult | null)[]): readonly RunResult[] {
  return found
    .flatMap((run) => run ?? [])
    .filter((run) => loadHz(run) !== null && run.waitUs[percentile] !== null && !hasUnderstatedWaits(run))
    .filter((run) => isValid(run) || !rateReached(run));
}

/** Returns the measured request rate. For a run without `--rate`, returns the throughput instead. */
export function loadHz({ load, throughputHz }: RunResult): number | null {
  return load.achievedHz ?? throughputHz;
}

/**
 * Returns the first slow run that is followed only by slow runs. Null if the last run is not slow.
 * A run is slow if it missed its target rate, or if its waiting time exceeds `bendFactor` times that of `runs[0]`.
 * @param runs Sorted by rising load
 */
export function bendOf(runs: readonly RunResult[], percentile: 'p99' | 'p90'): RunResult | null {
  const isSlow = (run: RunResult): boolean =>
    !rateReached(run) || run.waitUs[percentile]! > bendFactor * runs[0].waitUs[percentile]!;
  const last = runs.findLastIndex((run) => !isSlow(run));
  return runs[last + 1] ?? null;
}
