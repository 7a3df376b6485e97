/** What the requests that were still waiting at the end of a run could add to its metrics. */
import type { LatencySummary, RunResult } from '../../contract/index.js';
import { formatCount, formatMs } from '../../base/units.js';
import { failedShare, sharesOf, sharesText } from './failed.js';

/** From this share of open requests, a threshold on `failed` must hold even if they all fail. */
const decisiveOpenShare = 0.1;

export const hasUnderstatedWaits = ({ waitCheck }: RunResult): boolean => waitCheck?.isUnderstated === true;

/** Returns the summary that a metric such as `wait.p99` belongs to, if the metric is only a lower bound. */
function boundedSummaryOf(metric: string, { waitUs, latencyUs }: RunResult): LatencySummary | undefined {
  const ifBounded = (latency: string, summary: LatencySummary): LatencySummary | undefined =>
    summary.atLeast?.some((statistic) => metric === `${latency}.${statistic}`) === true ? summary : undefined;
  return (
    ifBounded('wait', waitUs) ?? ifBounded('response', latencyUs.response) ?? ifBounded('service', latencyUs.service)
  );
}

/** Returns whether open requests make a latency or the share of failures a lower bound. */
export function lacksOpenRequests(metric: string, run: RunResult): boolean {
  if (metric !== 'failed') return boundedSummaryOf(metric, run) !== undefined;
  // An unfinished request could still succeed, and would then lower the share.
  const haveFailed = run.unservedRequests !== undefined && run.waitCheck?.unfinishedCarriedOver === 0;
  return hasUnderstatedWaits(run) && haveFailed;
}

const unmeasuredIn = ({ waitCheck }: RunResult): number => (waitCheck?.isUnderstated ? waitCheck.carriedOver : 0);

function worstMeanUs(metric: string, { count }: LatencySummary, meanUs: number, run: RunResult): number {
  const added = metric === 'wait.mean' ? run.unsent : undefined;
  const all = count + (added?.count ?? 0);
  const open = run.requests.open + (added?.open ?? 0);
  const remainingMs = Math.max(0, open * run.waitMs - (run.waitCheck?.unfinishedMs ?? 0));
  const unmeasured = unmeasuredIn(run);
  const unmeasuredMs = unmeasured === 0 ? 0 : (run.waitCheck?.carriedOverMs ?? 0);
  return (meanUs * all + 1000 * (remainingMs + unmeasuredMs)) / (all + unmeasured);
}

/**
 * Returns the longest wait that the statistics lack. A request that is still open may last until `--wait`. If only
 * requests from the warm-up are missing, the run has recorded the longest of their waits.
 */
function longestMissingMs(run: RunResult): number {
  const carriedOverMs = run.waitCheck?.longestCarriedOverMs ?? 0;
  const hasOnlyWarmup = hasUnderstatedWaits(run) && run.requests.open + (run.unsent?.open ?? 0) === 0;
  return hasOnlyWarmup ? carriedOverMs : Math.max(carriedOverMs, run.waitMs);
}

/** Returns the value that a metric would have if each open request lasted until `--wait`, and then failed. */
export function worstCaseOf(metric: string, observed: number, run: RunResult): number {
  if (metric === 'failed') {
    const open = sharesOf(run).open ?? 0;
    return open >= decisiveOpenShare || hasUnderstatedWaits(run) ? observed * (1 - open) + open : observed;
  }
  const summary = boundedSummaryOf(metric, run);
  if (summary === undefined) return observed;
  if (metric.endsWith('.mean')) return Math.max(observed, worstMeanUs(metric, summary, observed, run));
  // A percentile is a lower bound only if it lies among the missing waits.
  return Math.max(observed, 1000 * longestMissingMs(run));
}

/** Says how many requests were open, as in "7 of 8 clients were still waiting". */
export function stillWaitingText(run: RunResult): string {
  const unmeasured = unmeasuredIn(run);
  if (unmeasured > 0 && run.load.targetHz === null) {
    const clients = Math.ceil(unmeasured / Math.max(1, run.repeats.length));
    return `${clients} of ${run.contenders} clients ${clients === 1 ? 'was' : 'were'} still waiting from the warm-up`;
  }
  const count = Math.max(1, run.requests.open + Math.max(unmeasured, run.unservedRequests ?? 0));
  return `${formatCount(count)} ${count === 1 ? 'request was' : 'requests were'} still waiting`;
}

/** Says why a limit that the observed value meets is exceeded in the worst case. */
export function whyUnconfirmed(metric: string, run: RunResult): string {
  if (metric === 'failed')
    return `the unfinished requests could still fail (${sharesText(sharesOf(run).open ?? 0, failedShare(run) ?? 0)})`;
  return `${stillWaitingText(run)}, for up to ${formatMs(longestMissingMs(run))}`;
}
