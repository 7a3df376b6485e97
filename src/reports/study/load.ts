/**
 * Finds the load at which clients begin to wait much longer. In a chart of the waiting time, the curve bends there.
 */
import type { RunResult } from '../../contract/index.js';
import { rateReached } from '../../measure/metrics/run-validity.js';
import type { Study } from '../../measure/studies/study.js';
import { isValid, resultsOf } from './measured.js';

/** The curve bends where clients wait more than this many times as long as with the lowest load. */
export const bendFactor = 3;

/** Returns the highest percentile that all runs of the study have. A p99 needs at least 1,000 requests. */
export function highPercentile(study: Study): 'p99' | 'p90' {
  const runs = resultsOf(study).flatMap(({ result }) => result.runs);
  return runs.every(({ waitUs }) => waitUs.p99 !== null) ? 'p99' : 'p90';
}

/**
 * Leaves out runs whose load was not measured, that have too few requests for the percentile, or that are not valid. A
 * run that did not reach its rate stays, because it shows the limit of the lock.
 */
export function runsWith(percentile: 'p99' | 'p90', found: readonly (RunResult | null)[]): readonly RunResult[] {
  return found
    .flatMap((run) => run ?? [])
    .filter((run) => loadHz(run) !== null && run.waitUs[percentile] !== null && (isValid(run) || !rateReached(run)));
}

/** Returns the number of requests per second that clients really made. Without `--rate`, returns the locks per second. */
export function loadHz({ load, throughputHz }: RunResult): number | null {
  return load.achievedHz ?? throughputHz;
}

/**
 * Returns the first run from which on clients wait more than `bendFactor` times as long as in the first run, or cannot
 * make all planned requests. Returns null if there is no such run. `runs`: sorted by load. A single slow run between
 * fast ones does not count, because a disturbance of the machine can cause it.
 */
export function bendOf(runs: readonly RunResult[], percentile: 'p99' | 'p90'): RunResult | null {
  const isSlow = (run: RunResult): boolean =>
    !rateReached(run) || run.waitUs[percentile]! > bendFactor * runs[0].waitUs[percentile]!;
  const last = runs.findLastIndex((run) => !isSlow(run));
  return runs[last + 1] ?? null;
}
