/**
 * Checks the result of a run against the user's thresholds, such as a maximum latency. A threshold also fails if its
 * metric could not be measured.
 */
import type { Plan, RunResult, StrategyPlan, ThresholdPlan, ThresholdResult } from '../../contract/index.js';
import { omit } from '../../base/omit.js';
import { formatMs } from '../../base/units.js';
import { longestOutage } from './outage.js';
import { metricNamed, valueOrReason, type Metric } from './metrics.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { whyRecoveryIsOpen } from './failover-symptom.js';

/** Returns the thresholds for one strategy. The baseline `none` (no lock) gets only the thresholds that name it. */
export function thresholdsFor(
  { thresholds }: Pick<Plan, 'thresholds'>,
  lock: Pick<StrategyPlan, 'label' | 'topology' | 'failover'>,
): readonly ThresholdPlan[] {
  return thresholds.filter(({ strategy }) =>
    strategy === null ? lock.topology.kind !== 'none' : strategy === lockLabelOf(lock),
  );
}

function valueOfCall(metric: Metric, run: RunResult, call: string): number | string {
  const {
    requests,
    responseUs,
    throughputHz = null,
    errors = 0,
  } = run.calls?.calls.find(({ name }) => name === call) ?? {};
  if (responseUs === undefined || !requests?.asked) return `no call of ${call} was measured`;
  const latencies = { waitUs: responseUs, latencyUs: { ...run.latencyUs, response: responseUs } };
  const counts = { attempts: requests.asked, grants: requests.succeeded, errors: { errors } };
  return valueOrReason(metric, { ...omit(run, 'unsent'), ...latencies, ...counts, requests, throughputHz });
}

/** Returns why a figure meets no upper limit: the lock has not recovered, so the figure would have grown. Else null. */
function whyUnbounded({ metric, operator }: ThresholdPlan, run: RunResult): string | null {
  if (!['<', '<=', '=='].includes(operator)) return null;
  const isCutShort = run.faults.length > 0 && run.waitUs.atLeast?.some((name) => metric === `wait.${name}`) === true;
  if (!isCutShort && metric !== 'outage' && metric !== 'failed') return null;
  if (run.failover?.recovery === 'not decided') return whyRecoveryIsOpen(run.failover);
  const outage = longestOutage(run);
  if (outage === null || outage.untilMs !== null) return null;
  return `the lock did not recover in the last ${formatMs(outage.ms)} of the run, so this figure has no upper limit`;
}

export function judgeThreshold(threshold: ThresholdPlan, run: RunResult): ThresholdResult {
  const metric = metricNamed(threshold.metric);
  const figure =
    metric === undefined
      ? `lockbench has no metric with the name ${threshold.metric}`
      : threshold.call === undefined
        ? valueOrReason(metric, run)
        : valueOfCall(metric, run, threshold.call);
  const judged = judgeFigure(threshold, figure);
  const why = judged.ok || judged.observed === null ? whyUnbounded(threshold, run) : null;
  if (why !== null) return judgeFigure(threshold, why);
  // With a rising request rate, the overall value can pass although the last seconds were too slow. In that case, use
  // the value from the moment of the failure.
  const limit = run.course?.limits.find((one) => one.threshold === threshold.text);
  return limit !== undefined && (judged.ok || judged.observed === null)
    ? judgeFigure(threshold, limit.observed)
    : judged;
}

/**
 * Checks one value against a threshold.
 * @param figure The value of the metric, or a text that explains why it has none.
 */
export function judgeFigure(threshold: ThresholdPlan, figure: number | string): ThresholdResult {
  const { strategy: _, ...shown } = threshold;
  if (typeof figure === 'string') return { ...shown, observed: null, ok: false, why: figure };
  return { ...shown, observed: figure, ok: holds(threshold, figure), why: '' };
}

/** Returns true if a count or a maximum has exceeded its limit. Such values never decrease, so the failure is final. */
function isPermanentlyCrossed({ metric, unit, operator, limit }: ThresholdPlan, figure: number): boolean {
  // A client without a lock in a short round can still get one in the next.
  if (metric === 'starved') return false;
  if (unit !== 'count' && metric !== 'outage' && !metric.endsWith('.max')) return false;
  if (operator === '<') return figure >= limit;
  return (operator === '<=' || operator === '==') && figure > limit;
}

/**
 * Returns the first threshold that the run can no longer meet, or null if there is none.
 * @param last Whether all measurements of this lock are complete.
 */
export function firstImpossibleThreshold(
  thresholds: readonly ThresholdPlan[],
  run: RunResult,
  last: boolean,
): ThresholdResult | null {
  for (const threshold of thresholds) {
    const judged = judgeThreshold(threshold, run);
    if (judged.ok) continue;
    if (last || (judged.observed !== null && isPermanentlyCrossed(threshold, judged.observed))) return judged;
  }
  return null;
}

function holds({ operator, limit }: ThresholdPlan, figure: number): boolean {
  switch (operator) {
    case '<':
      return figure < limit;
    case '<=':
      return figure <= limit;
    case '>':
      return figure > limit;
    case '>=':
      return figure >= limit;
    case '==':
      return figure === limit;
    case '!=':
      return figure !== limit;
  }
}
