import type { KeyResult, LatencySummary, RunResult } from '../../contract/index.js';
import { formatPercent } from '../../base/units.js';
import { subjectOf } from '../../rules/subject.js';
import { percentiles, timeStatistics } from '../../contract/latency.js';

/**
 * Returns the share of the finished requests that did not get the lock, or null if no request has finished. During an
 * outage, clients in a closed loop send fewer or more requests than usual. So the share is corrected as if they had
 * kept their request rate from before the outage.
 */
export function failedShare(run: RunResult): number | null {
  const { succeeded, gaveUp, failed } = run.requests;
  const unsent = run.unsent ?? { count: 0, failed: 0, open: 0, surplus: 0 };
  const lost = gaveUp + failed - unsent.surplus;
  const finished = succeeded + lost + unsent.count - unsent.open;
  return finished === 0 ? null : (lost + unsent.failed) / finished;
}

/** Returns `failedShare` for one key. */
export function failedShareOfKey({ requests, failed, unfinished = 0 }: KeyResult): number | null {
  return requests > unfinished ? failed / (requests - unfinished) : null;
}

/**
 * Returns the share of all requests that are open, and that of all jobs that were cut short. Null without a request. A
 * warm-up request that starved through the measurement counts as open.
 */
export function sharesOf(run: RunResult): Record<'open' | 'cutShort', number | null> {
  const { asked, open, succeeded } = run.requests;
  const unsent = run.unsent ?? { count: 0, failed: 0, open: 0, surplus: 0 };
  const unserved = run.unservedRequests ?? 0;
  const all = asked + unsent.count - unsent.surplus + unserved;
  // Only the job of a lock can be cut short by its lease.
  const cutShort = subjectOf(run).recordsHolders ? (run.cutShortJobs ?? 0) : 0;
  return {
    open: all === 0 ? null : (open + unsent.open + unserved) / all,
    cutShort: all === 0 ? null : cutShort / Math.max(1, succeeded),
  };
}

/** Names both denominators, as in "63 % unfinished; of the rest, 65 % failed". */
export function sharesText(open: number, failed: number): string {
  return `${formatPercent(open)} unfinished; of the rest, ${formatPercent(failed)} failed`;
}

/** Returns the share of the samples that can be missing without a change of the statistic, such as 0.01 for p99. */
export function shareAbove(name: (typeof timeStatistics)[number]): number {
  return name === 'mean' || name === 'max' ? 0 : Math.round(1e6 * (100 - percentiles[name])) / 1e8;
}

/**
 * Marks the statistics that rest on unfinished waits: the mean, the maximum, and each percentile that lies among them.
 * @param openShare The share of all waits that were cut short, or that the statistics lack.
 */
export function withLowerBounds(waits: LatencySummary, openShare: number): LatencySummary {
  const atLeast = timeStatistics.filter((name) => openShare > shareAbove(name));
  return atLeast.length === 0 ? waits : { ...waits, atLeast };
}
