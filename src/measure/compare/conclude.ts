/**
 * Decides whether the candidate is slower or faster than the baseline. Uses only the stored measurements, so the result
 * can be calculated again later.
 */
import { formatCount, formatPercent, formatSettingMs } from '../../base/units.js';
import type { Disturbances } from '../../backends/open-servers.js';
import { minClusters } from '../../base/statistics.js';
import { hasCollapsed } from './collapse.js';
import type { Confirmation, OverallVerdict } from './document.js';
import { countOperations, type OperationCounts, type SideCounts } from './exact.js';
import { evaluate, overallVerdict, type SmallestRelevantChanges, type Metric } from './evaluate.js';
import type { WorkerSetResults } from './worker-set.js';
import { noiseOf, type Noise } from './noise.js';
import { sides, type ComparePlan, type MeasurementSchedule } from './plan.js';
import type { EarlyEnd } from './stopping.js';

export interface Evidence {
  readonly plan: ComparePlan;
  readonly design: MeasurementSchedule;
  readonly floors: SmallestRelevantChanges;
  readonly generations: readonly WorkerSetResults[];
  /** Results of the second measurement, which is made only if the candidate seems to be slower. Otherwise empty. */
  readonly confirming: readonly WorkerSetResults[];
  readonly interrupted: boolean;
  /** The reason why the measurement did not use its whole budget. Default: none */
  readonly earlyEnd?: EarlyEnd | null;
  /** The time limit in ms, if it has ended the measurement. Default: none */
  readonly reachedLimitMs?: number | null;
  /** Message of the error that ended the comparison early. Null if there was none. */
  readonly failure: string | null;
  readonly disturbances: Disturbances;
}

export interface Conclusion {
  readonly verdict: OverallVerdict;
  readonly invalid: readonly string[];
  readonly metrics: readonly Metric[];
  readonly exact: OperationCounts;
  readonly noise: Noise;
  readonly confirmation: Confirmation | null;
}

/** A comparison is not valid if it can only detect changes larger than 50 %. */
const detectableLimit = 0.5;

export function conclude(evidence: Evidence): Conclusion {
  const { plan, floors, generations, confirming, interrupted } = evidence;
  const all = [...generations, ...confirming];
  const metrics = evaluate(generations, floors, plan.seed);
  const counted = countOperations(all, plan);
  const disturbance = disturbanceIn(evidence, counted);
  const exact = disturbance === null ? counted : withoutViolations(counted);
  const noise = noiseOf(all);
  const confirmation = confirming.length > 0 && regressionsIn(metrics).length > 0 ? confirm(metrics, evidence) : null;
  if (disturbance === null && hasCollapsed(all, floors, plan.seed))
    return { ...collapseOf(all, evidence), exact, noise };
  const found = overallVerdict(metrics);
  const invalid = [
    ...(disturbance ?? []),
    ...noise.tooNoisy,
    ...reasons(evidence, exact),
    ...(found === 'inconclusive' && evidence.earlyEnd == null ? undetectable(metrics, floors) : []),
  ];
  // A regression counts only if a second measurement has confirmed it. Otherwise, the verdict is `inconclusive`.
  const unconfirmed = found === 'regression' && confirmation?.confirmed !== true;
  const verdict = invalid.length > 0 ? 'invalid' : interrupted || unconfirmed ? 'inconclusive' : found;
  return { verdict, invalid, metrics, exact, noise, confirmation };
}

/** Returns the verdict for a collapse, in which the later sets of workers have confirmed the first one. */
function collapseOf(
  sets: readonly WorkerSetResults[],
  { floors, plan }: Evidence,
): Omit<Conclusion, 'exact' | 'noise'> {
  const metrics = evaluate(sets, floors, plan.seed);
  const confirmation = { alarmed: ['throughput'], confirmed: true, generations: sets.length - 1, metrics } as const;
  return { verdict: 'regression', invalid: [], metrics, confirmation };
}

export function regressionsIn(metrics: readonly Metric[]): Metric[] {
  return metrics.filter(({ gated, verdict }) => gated && verdict === 'regression');
}

/**
 * Checks whether a second measurement confirms a regression. The candidate must be slower again, and the results of
 * both measurements together must still show a regression.
 */
function confirm(first: readonly Metric[], evidence: Evidence): Confirmation {
  const { generations, confirming, floors, plan } = evidence;
  const seed = plan.seed + 1;
  const alarmed = regressionsIn(first).map(({ name }) => name);
  const again = evaluate(confirming, floors, seed);
  const together = evaluate([...generations, ...confirming], floors, seed);
  const worse = ({ name, change }: Metric): boolean =>
    change !== null && (name === 'throughput' ? change.estimate < 0 : change.estimate > 0);
  const confirmed = regressionsIn(together).some(
    ({ name }) => alarmed.includes(name) && again.some((metric) => metric.name === name && worse(metric)),
  );
  return { alarmed, confirmed, generations: confirming.length, metrics: together };
}

/**
 * Returns the reasons why the results cannot be trusted, for example because another program changed the servers.
 * Returns null if there are none.
 */
function disturbanceIn(
  { disturbances: { changes, doubts } }: Evidence,
  exact: OperationCounts,
): readonly string[] | null {
  const seen = Math.max(exact.baseline.violations, exact.candidate.violations);
  const reasons = seen === 0 ? changes : [...changes, ...doubts];
  if (reasons.length === 0) return null;
  if (seen === 0) return reasons;
  return [
    `${reasons.join('; ')}. This may be the reason why two clients held the same lock at the same time (${formatCount(seen)} ${seen === 1 ? 'time' : 'times'})`,
  ];
}

/**
 * Discards the mutual exclusion violations, and marks each lock that had any as unchecked. Use this when the violations
 * may be false alarms, for example after a clock jump.
 */
function withoutViolations({ baseline, candidate, comparable }: OperationCounts): OperationCounts {
  const unchecked = (side: SideCounts): SideCounts =>
    side.violations === 0 ? side : { ...side, violations: 0, checked: 0 };
  return { baseline: unchecked(baseline), candidate: unchecked(candidate), comparable };
}

/** Says why a comparison has fewer rounds, which are sets of workers, than a verdict needs. */
function whyTooFew({ generations, failure, interrupted, reachedLimitMs }: Evidence): string {
  const measured = `${generations.length} of the ${minClusters} rounds that it needs`;
  if (interrupted || failure !== null) return `the comparison ended after ${measured}`;
  const advice = 'Use a larger --budget, or a quieter machine';
  if (reachedLimitMs != null)
    return `the comparison reached its time limit of ${formatSettingMs(reachedLimitMs)} after ${measured}. ${advice}`;
  // A comparison that ran to its end lacks only those rounds in which the machine stalled.
  return `the machine stalled so often that the comparison has only ${measured}. ${advice}`;
}

function reasons(evidence: Evidence, exact: OperationCounts): string[] {
  const { generations, failure, earlyEnd } = evidence;
  const few = generations.length < minClusters && earlyEnd == null;
  const ungranted = sides.filter((side) => generations.length > 0 && exact[side].grants === 0);
  return [
    ...(failure === null ? [] : [failure]),
    ...ungranted.map((side) => `no client got a lock from the ${side}`),
    ...(few ? [whyTooFew(evidence)] : []),
  ];
}

function undetectable(metrics: readonly Metric[], { isStrict }: SmallestRelevantChanges): string[] {
  const { smallest, floor = 0 } = metrics.find(({ name }) => name === 'throughput') ?? {};
  // `smallest` is never below the floor, so it says nothing about noise if an accepted cost has raised the floor.
  return (smallest ?? 0) > detectableLimit && !(isStrict === true && floor > detectableLimit)
    ? [
        `the measurements vary so much that even a change of ${formatPercent(detectableLimit)} could not be detected. ` +
          'Use a larger --budget, or a quieter machine',
      ]
    : [];
}
