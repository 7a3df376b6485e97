/** Decides which tail latencies can be ranked. A lock must not win because its slow requests failed or never ended. */
import type { RunResult } from '../../contract/index.js';
import { assess } from './assessment.js';
import { failedShare } from './failed.js';
import { hasUnderstatedWaits, lacksOpenRequests } from './open-requests.js';

/** From this share of failures, the request at the 99th percentile never acquired the lock. */
const failedLimit = 0.01;

export interface Tail {
  readonly run: RunResult;
  readonly p99Us: number;
}

/** Returns why the p99 of a run's wait cannot be compared with another. Null if it can. */
export function whyTailUnranked(run: RunResult): string | null {
  if ((failedShare(run) ?? 0) >= failedLimit) return 'requests failed';
  if (hasUnderstatedWaits(run) || lacksOpenRequests('wait.p99', run)) return 'requests were still waiting';
  if (assess(run).whyInvalid.length > 0) return 'inconclusive';
  return run.waitUs.p99 === null ? 'too few samples' : null;
}

/** Returns the runs whose p99 can be compared, the lowest first. */
export function rankedTails(runs: readonly RunResult[]): readonly Tail[] {
  return runs
    .filter((run) => whyTailUnranked(run) === null)
    .map((run) => ({ run, p99Us: run.waitUs.p99 ?? 0 }))
    .sort((a, b) => a.p99Us - b.p99Us);
}
