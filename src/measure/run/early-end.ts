/**
 * Implements `--abort-on-fail`, which ends a run as soon as it can no longer pass. Violations between different worker
 * processes are detected only after each round, because processes do not share memory.
 */
import type { Plan, RunResult, StrategyPlan, ThresholdPlan, ThresholdResult } from '../../contract/index.js';
import { formatFigure } from '../../base/units.js';
import { firstImpossibleThreshold, thresholdsFor } from '../metrics/thresholds.js';
import type { EvaluatedRound } from './lock-rounds.js';

const shownRounds = 5;
const recheck = 'mutual-exclusion-recheck';

/** Returns how many more violations make the run fail. A violation means that two clients hold the same lock. */
export function doubleGrantLimit(plan: Plan, strategy: StrategyPlan, before: readonly EvaluatedRound[]): number {
  const earlier = before
    .flatMap(({ verdicts }) => verdicts)
    .reduce((sum, { check, violations }) => sum + (check === recheck ? violations : 0), 0);
  const own = thresholdsFor(plan, strategy).filter(({ metric }) => metric === 'violations');
  return Math.min(...own.map(firstCrossing)) - earlier;
}

/** Returns the lowest count that fails the threshold. Example: 3 for the threshold `violations<=2` */
function firstCrossing({ operator, limit }: ThresholdPlan): number {
  if (operator === '<') return Math.ceil(limit);
  return operator === '<=' || operator === '==' ? Math.floor(limit) + 1 : Infinity;
}

export interface PlannedRound {
  readonly label: string;
  readonly repeat: number;
}

/**
 * If the run can no longer pass, returns a message that says why. Otherwise returns null. `remaining` lists the
 * repetitions of each lock that have not run yet.
 */
export function whyHopeless(
  plan: Plan,
  strategy: StrategyPlan,
  resultSoFar: RunResult,
  remaining: readonly PlannedRound[],
): string | null {
  const isLast = !remaining.some(({ label }) => label === strategy.label);
  const crossed = firstImpossibleThreshold(thresholdsFor(plan, strategy), resultSoFar, isLast);
  if (crossed === null) return null;
  return `the run ended early, because ${reasonText(strategy.label, crossed)}${remainingText(remaining, plan.repeat)}`;
}

function reasonText(label: string, { text, observed, unit, why }: ThresholdResult): string {
  const seen = observed === null ? why : `value so far: ${formatFigure(observed, unit)}`;
  return `${label} can no longer meet the threshold ${text} (${seen})`;
}

function remainingText(remaining: readonly PlannedRound[], repeats: number): string {
  if (remaining.length === 0) return '';
  const names = remaining.map(({ label, repeat }) => (repeats > 1 ? `${label} round ${repeat}` : label));
  const shown = names.slice(0, shownRounds);
  const more = names.length - shown.length;
  return `. Skipped measurements: ${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
