/** The parts of the report of `compare --against` about how the costs scale. */
import { omit } from '../../base/omit.js';
import { growthKinds } from '../../contract/growth.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import type { State } from '../../measure/compare/checks/checks.js';
import { growthRule, type GrowthChange } from '../../measure/compare/growth-changes.js';
import { growthLabels } from '../../rules/cost-labels.js';
import { acceptValue } from '../../rules/limits.js';
import { excessText, limitOf, risesFrom } from '../shared/changes.js';
import { growthCauseText, growthText, growthValue, largeText, worstGrowth } from '../shared/growth.js';
import type { MetricChange } from './metric-change.js';

/** Returns the regression to explain first. An exact count comes before a measured value, which often follows from it. */
export function firstGrowth(all: readonly GrowthChange[]): GrowthChange | undefined {
  const counted = all.filter(({ candidate }) => growthKinds[candidate.name].isMeasured !== true);
  const figures = (counted.length > 0 ? counted : all).map(({ baseline, candidate }) => ({
    ...candidate,
    small: baseline?.large ?? candidate.small,
  }));
  const worst = worstGrowth({ figures, missing: {} });
  return all.find(({ candidate }) => candidate.name === worst?.name);
}

/** A measured value differs between runs, so its size for `--accept` gets this margin. */
const measuredMargin = 1.5;

export function growthAcceptValue({ candidate: { name, large, isAtLeast } }: GrowthChange): string {
  const kind = growthKinds[name];
  const size = kind.isMeasured ? measuredMargin * large : large;
  return acceptValue(name, kind, isAtLeast ? null : size);
}

/** A regression must exceed both the candidate's own value at the small size, and the baseline if that has a value. */
function excessOf({ baseline, candidate }: GrowthChange, accepted: readonly string[]): string {
  const { name, small, large } = candidate;
  const limits = [limitOf(name, growthKinds[name], small, accepted)];
  if (baseline !== null) {
    const { from, kind } = growthRule(baseline, candidate);
    limits.push(risesFrom(kind, from));
  }
  const limit = Math.max(...limits);
  const before = baseline?.large ?? small;
  // The warm-up of the baseline's heap explains nothing, so its value can be above the limit.
  const from = before < limit ? before : 0;
  if (name === 'growth.names.heap')
    return `Change +${growthValue(name, large - from)}, limit +${growthValue(name, limit - from)}`;
  return excessText(from, large, limit, growthKinds[name].unit);
}

export function growthChange(change: GrowthChange, mark: State, { accepted }: AgainstDocument): MetricChange {
  const { baseline, candidate } = change;
  const { name, cause } = candidate;
  return {
    name,
    label: growthLabels[name],
    before: baseline === null ? '-' : largeText(baseline),
    now: largeText(candidate),
    mark,
    text: growthText(omit(candidate, 'cause'), baseline?.large),
    cause: cause && growthCauseText(cause),
    source: cause?.origin,
    ...(mark === 'worse' && { excess: excessOf(change, accepted), accept: growthAcceptValue(change) }),
  };
}
