/**
 * Checks the result of a run against the user's thresholds, such as a maximum latency. A threshold also fails if its
 * metric could not be measured.
 */
import type { Plan, RunResult, TestedLock, ThresholdPlan, ThresholdResult } from '../../contract/index.js';
import { percentileNames } from '../../contract/latency.js';
import { rareJobsFor } from '../../rules/rare-jobs.js';
import { omit } from '../../base/omit.js';
import { formatMs } from '../../base/units.js';
import { lacksContention } from './assessment.js';
import { durationToOutlastLease, leaseOutlastsRun, longestOutage } from './outage.js';
import { metricNamed, neededSamples, valueOrReason } from './metrics.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { whyRecoveryIsOpen } from './symptoms.js';
import { sharesOf, withLowerBounds } from './failed.js';
import { whyLossHelps, type Limit } from './lost-requests.js';
import { whyUnconfirmed, worstCaseOf } from './open-requests.js';

/** Returns the thresholds for one strategy. The baseline `none` (no lock) gets only the thresholds that name it. */
export function thresholdsFor(
  { thresholds }: Pick<Plan, 'thresholds'>,
  lock: Pick<TestedLock, 'label' | 'topology' | 'failover'>,
): readonly ThresholdPlan[] {
  return thresholds.filter(({ strategy }) =>
    strategy === null ? lock.topology.kind !== 'none' : strategy === lockLabelOf(lock),
  );
}

/** Returns the run with only the requests of one call. Null if that call was not measured. */
function runOfCall(run: RunResult, call: string): RunResult | null {
  const {
    requests,
    responseUs,
    throughputHz = null,
    errors = 0,
  } = run.calls?.calls.find(({ name }) => name === call) ?? {};
  if (!responseUs || !requests?.asked) return null;
  const response = withLowerBounds(responseUs, requests.open / requests.asked);
  const latencies = { waitUs: response, latencyUs: { ...run.latencyUs, response } };
  const counts = { attempts: requests.asked, grants: requests.succeeded, errors: { errors } };
  return {
    ...omit(run, 'unsent', 'unservedRequests'),
    waitCheck: null,
    ...latencies,
    ...counts,
    requests,
    throughputHz,
  };
}

/** Returns the share of a threshold's requests that were still open at the end. */
export function openShareFor({ call }: Pick<ThresholdPlan, 'call'>, run: RunResult): number {
  const scope = call === undefined ? run : runOfCall(run, call);
  return (scope && sharesOf(scope).open) ?? 0;
}

/** Returns why the open requests could make a threshold fail that the observed value meets. Null if they cannot. */
function whyNotConfirmed(threshold: ThresholdPlan, run: RunResult, observed: number | null): string | null {
  const scope = threshold.call === undefined ? run : runOfCall(run, threshold.call);
  if (scope === null || observed === null) return null;
  return holds(threshold, worstCaseOf(threshold.metric, observed, scope))
    ? null
    : whyUnconfirmed(threshold.metric, scope);
}

function valueFor({ metric: name, call }: Pick<ThresholdPlan, 'metric' | 'call'>, run: RunResult): number | string {
  const metric = metricNamed(name);
  if (metric === undefined) return `lockbench has no metric with the name ${name}`;
  const scope = call === undefined ? run : runOfCall(run, call);
  return scope === null ? `no call of ${call} was measured` : valueOrReason(metric, scope);
}

const withStatistic = (metric: string, statistic: string): string => metric.replace(/\.p\d+$/, `.${statistic}`);

/** Returns the number of samples behind a percentile. */
function samplesOf(threshold: Pick<ThresholdPlan, 'metric' | 'call'>, run: RunResult): number {
  const locks = run.calls?.locks ?? [];
  if (threshold.metric.startsWith('hold.') && locks.length > 0)
    return Math.min(...locks.map(({ holdUs }) => holdUs.count));
  const samples = valueFor({ ...threshold, metric: withStatistic(threshold.metric, 'count') }, run);
  return typeof samples === 'number' ? samples : 0;
}

/** Returns whether a threshold on a percentile has no value because the run has samples, but too few. */
export function lacksSamples(threshold: ThresholdResult, run: RunResult): boolean {
  const samples = samplesOf(threshold, run);
  return (
    threshold.observed === null &&
    threshold.missingJobs === undefined &&
    samples > 0 &&
    samples < neededSamples(threshold.metric)
  );
}

/**
 * Passes an upper limit on a percentile if the maximum meets it. By the rule of three, the percentile p then meets it
 * with 95 % confidence if there are 3 / (1 − p) samples. Returns null if the maximum does not settle the threshold.
 */
function passedByMaximum(threshold: ThresholdPlan, run: RunResult): ThresholdResult | null {
  const { metric, operator } = threshold;
  if (!operator.startsWith('<') || samplesOf(threshold, run) < neededSamples(metric, 3)) return null;
  const ofMaximum = evaluateMeasured({ ...threshold, metric: withStatistic(metric, 'max') }, run);
  return ofMaximum.ok ? { ...ofMaximum, metric, isUpperBound: true } : null;
}

/** Fails an upper limit on a percentile if a lower percentile exceeds it. Returns null if none does. */
function failedByLowerPercentile(threshold: ThresholdPlan, run: RunResult): ThresholdResult | null {
  if (!threshold.operator.startsWith('<')) return null;
  const lower = percentileNames.filter((name) => neededSamples(`.${name}`) < neededSamples(threshold.metric));
  for (const name of lower.toReversed()) {
    const value = valueFor({ ...threshold, metric: withStatistic(threshold.metric, name) }, run);
    if (typeof value === 'number' && !holds(threshold, value))
      return { ...evaluateFigure(threshold, value), lowerPercentile: name };
  }
  return null;
}

/** Returns the long jobs that could break a threshold, if none of them has run. Otherwise null. */
function missingJobsOf(threshold: ThresholdPlan, run: RunResult): ThresholdResult['missingJobs'] | null {
  const { longestMeasuredJobMs, load, contenders, ttlMs, cutShortJobs, durationMs, grants } = run;
  // A replay runs every recorded job.
  if (longestMeasuredJobMs === undefined || run.replay?.hasDurations === true) return null;
  const rare = rareJobsFor(threshold, { ...run, rateHz: load.targetHz, clients: contenders });
  if (rare === null || longestMeasuredJobMs >= rare.leastMs) return null;
  // A job that was stopped at the end of its lease has blocked its key for as long as any job can.
  if (cutShortJobs !== undefined && longestMeasuredJobMs > ttlMs / 2) return null;
  const neededMs = Math.max(2 * durationMs, (durationMs * rare.neededJobs) / Math.max(1, grants) + rare.leastMs);
  return { leastMs: Math.floor(rare.leastMs), neededDurationMs: 1000 * Math.ceil(neededMs / 1000) };
}

/** Returns a result without a value if an outage lasted until the end, so that the metric would have grown. Else null. */
function evaluateUnbounded(threshold: ThresholdPlan, run: RunResult): ThresholdResult | null {
  const { metric, operator } = threshold;
  if (!['<', '<=', '=='].includes(operator)) return null;
  const isCutShort = run.faults.length > 0 && run.waitUs.atLeast?.some((name) => metric === `wait.${name}`) === true;
  if (!isCutShort && metric !== 'outage' && metric !== 'failed') return null;
  if (run.failover?.recovery === 'not decided') return evaluateFigure(threshold, whyRecoveryIsOpen(run.failover));
  const outage = longestOutage(run);
  if (outage === null || outage.untilMs !== null) return null;
  const neededDurationMs = durationToOutlastLease(run);
  if (neededDurationMs !== null) return { ...evaluateFigure(threshold, leaseOutlastsRun), neededDurationMs };
  const why = `the lock did not recover in the last ${formatMs(outage.ms)} of the run, so this metric has no upper bound`;
  return evaluateFigure(threshold, why);
}

export const countsViolations = ({ metric }: Pick<ThresholdPlan, 'metric'>): boolean =>
  metric === 'violations' || metric === 'trialsViolated';

/** @param all All thresholds of this lock, because a limit on `failed` changes what a limit on a latency requires. */
export function evaluateThreshold(
  threshold: ThresholdPlan,
  run: RunResult,
  all: readonly Limit[] = [],
): ThresholdResult {
  const evaluated = evaluateMeasured(threshold, run);
  if (!evaluated.ok) return evaluated;
  if (countsViolations(threshold) && lacksContention(run))
    return run.lockTest === undefined
      ? { ...evaluateFigure(threshold, 'this load could not have shown a violation'), isUnconfirmed: true }
      : { ...evaluated, isSimulated: true };
  const scope = threshold.call === undefined ? run : runOfCall(run, threshold.call);
  const loss = scope === null ? null : whyLossHelps(threshold, scope, all);
  if (loss !== null) return evaluateFigure(threshold, loss);
  const missingJobs = missingJobsOf(threshold, run);
  if (!missingJobs) return evaluated;
  const why = `no job of ${formatMs(missingJobs.leastMs)} or more ran, and such jobs alone could exceed the limit`;
  return { ...evaluateFigure(threshold, why), missingJobs };
}

/** Checks a threshold against the requests that the run had. */
function evaluateMeasured(threshold: ThresholdPlan, run: RunResult): ThresholdResult {
  const evaluated = evaluateFigure(threshold, valueFor(threshold, run));
  if (!evaluated.ok && evaluated.observed !== null) return evaluated;
  const bounded = lacksSamples(evaluated, run)
    ? (passedByMaximum(threshold, run) ?? failedByLowerPercentile(threshold, run))
    : null;
  if (bounded !== null) return bounded;
  const unbounded = evaluateUnbounded(threshold, run);
  if (unbounded !== null) return unbounded;
  // With a rising request rate, the overall value can pass although the last seconds were too slow. In that case, use
  // the value from the moment of the failure.
  const limit = run.course?.limits.find((one) => one.threshold === threshold.text);
  if (limit !== undefined) return evaluateFigure(threshold, limit.observed);
  const whyOpen = whyNotConfirmed(threshold, run, evaluated.observed);
  return whyOpen === null ? evaluated : { ...evaluateFigure(threshold, whyOpen), isUnconfirmed: true };
}

/**
 * Checks one value against a threshold.
 * @param figure The value of the metric, or a text that explains why it has none.
 */
export function evaluateFigure(threshold: ThresholdPlan, figure: number | string): ThresholdResult {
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
    const evaluated = evaluateThreshold(threshold, run, thresholds);
    // The control run, which comes last, can still confirm a threshold on violations.
    if (evaluated.ok || (evaluated.isUnconfirmed && countsViolations(threshold))) continue;
    if (last || (evaluated.observed !== null && isPermanentlyCrossed(threshold, evaluated.observed))) return evaluated;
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
