/** Keeps a lock from meeting a limit on its latency by giving up on the requests that would have been slow. */
import type { RunResult, ThresholdPlan } from '../../contract/index.js';
import { timeStatistics } from '../../contract/latency.js';
import { formatCount, formatPercent } from '../../base/units.js';
import { formatRetry, hasDefaultRetries } from '../../rules/retry-name.js';
import { shareAbove } from './failed.js';

export type Limit = Pick<ThresholdPlan, 'metric' | 'call'>;

/**
 * Returns why an upper limit on a latency fails although its value meets it. Null if it does not, or if the user has
 * decided how much giving up is acceptable.
 * @param run The requests that the threshold applies to.
 * @param all All thresholds of this lock.
 */
export function whyGivingUpHelps(
  { metric, operator, call }: ThresholdPlan,
  { requests: { asked, gaveUp }, retry, lockTest, waitMs }: RunResult,
  all: readonly Limit[],
): string | null {
  const [latency, name] = metric.split('.');
  const statistic = timeStatistics.find((one) => one === name);
  const includesWaiting =
    ['wait', 'response', 'service'].includes(latency) || (latency === 'acquire' && lockTest?.waitsByItself === true);
  if (statistic === undefined || !includesWaiting || !operator.startsWith('<')) return null;
  const limitsFailures = all.some((one) => one.metric === 'failed' && (one.call === undefined || one.call === call));
  if (retry.limit !== null || limitsFailures) return null;
  const leftOut = shareAbove(statistic);
  if (gaveUp === 0 || gaveUp / asked <= leftOut) return null;
  const counted = `${formatCount(gaveUp)} of ${formatCount(asked)} requests (${formatPercent(gaveUp / asked)}) gave up`;
  const allowed = leftOut === 0 ? 'none' : `only ${Number((100 * leftOut).toFixed(3))} %`;
  const option = hasDefaultRetries({ retry, lockTest, waitMs }) ? `, and --retry ${formatRetry(retry)}` : '';
  return `${counted}, and the ${statistic} leaves out ${allowed}. To accept that, add a threshold on failed${option}`;
}
