/** Keeps a lock from meeting a limit on its latency with requests that ended quickly, but without the lock. */
import type { RunResult, ThresholdPlan } from '../../contract/index.js';
import { timeStatistics } from '../../contract/latency.js';
import { formatCount, formatPercent } from '../../base/units.js';
import { formatRetry, hasDefaultRetries } from '../../rules/retry-name.js';
import { shareAbove } from './failed.js';

export type Limit = Pick<ThresholdPlan, 'metric' | 'call'>;

const nothingLost = { gaveUp: 0, failed: 0 };

/** Counts the requests without the lock that neither `--retries` nor another threshold has accepted. */
function unaccepted(run: RunResult, isLimited: (metric: string) => boolean): typeof nothingLost {
  if (isLimited('failed')) return nothingLost;
  const { requests, refused, retry, lostInOutages = nothingLost } = run;
  const accepted = isLimited('outage') ? lostInOutages : nothingLost;
  const withoutError = (refused.unreachable ?? 0) + (refused.tooLate ?? 0);
  const failed = Math.min(requests.failed - accepted.failed, isLimited('errors') ? withoutError : Infinity);
  const gaveUp = retry.limit === null ? requests.gaveUp - accepted.gaveUp : 0;
  return { gaveUp: Math.max(0, gaveUp), failed: Math.max(0, failed) };
}

/** Returns the share of the requests that were lost, and says how many. Null if there were none. */
function lossOf(run: RunResult, isLimited: (metric: string) => boolean): { share: number; text: string } | null {
  const { gaveUp, failed } = unaccepted(run, isLimited);
  const lost = gaveUp + failed;
  if (lost === 0) return null;
  // The quick failures that a closed loop repeats during an outage must not dilute the other failures.
  const asked = Math.max(lost, run.requests.asked - (run.unsent?.surplus ?? 0));
  const verbs = [...(gaveUp > 0 ? ['gave up'] : []), ...(failed > 0 ? ['failed'] : [])];
  const text = `${formatCount(lost)} of ${formatCount(asked)} requests (${formatPercent(lost / asked)})`;
  return { share: lost / asked, text: `${text} ${verbs.join(' or ')}` };
}

function uncontendedLossOf({ freeKey }: RunResult, isLimited: (metric: string) => boolean): ReturnType<typeof lossOf> {
  const share = freeKey?.failedShare ?? 0;
  if (share === 0 || isLimited('uncontended.failed')) return null;
  return { share, text: `${formatPercent(share)} of the uncontended requests failed` };
}

/**
 * Returns why an upper limit on a latency fails although its value meets it. Null if it does not, or if the user has
 * decided how many lost requests are acceptable.
 * @param run The requests that the threshold applies to.
 * @param all All thresholds of this lock.
 */
export function whyLossHelps(
  { metric, operator, call }: ThresholdPlan,
  run: RunResult,
  all: readonly Limit[],
): string | null {
  const statistic = timeStatistics.find((one) => metric.endsWith(`.${one}`));
  const [latency] = metric.split('.');
  const isUncontended = latency === 'uncontended';
  const includesWaiting =
    ['wait', 'response', 'service'].includes(latency) ||
    (latency === 'acquire' && run.lockTest?.waitsByItself === true);
  if (statistic === undefined || !(includesWaiting || isUncontended) || !operator.startsWith('<')) return null;
  const isLimited = (name: string): boolean =>
    all.some((one) => one.metric === name && (one.call === undefined || one.call === call));
  const loss = isUncontended ? uncontendedLossOf(run, isLimited) : lossOf(run, isLimited);
  const leftOut = shareAbove(statistic);
  if (loss === null || loss.share <= leftOut) return null;
  const allowed = leftOut === 0 ? 'none' : `only ${Number((100 * leftOut).toFixed(3))} %`;
  const option = hasDefaultRetries(run) ? `, and --retry ${formatRetry(run.retry)}` : '';
  const remedy = isUncontended ? 'uncontended.failed' : `failed${option}`;
  return `${loss.text}, and the ${statistic} leaves out ${allowed}. To accept that, add a threshold on ${remedy}`;
}
