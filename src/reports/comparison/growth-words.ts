/** The parts of the report of `compare --against` about how the costs scale. */
import { omit } from '../../base/omit.js';
import { growthKinds } from '../../contract/growth.js';
import {
  growthRegressionsOf,
  isSavedByWaiting,
  lostGrowthsOf,
  type AgainstDocument,
} from '../../measure/compare/against-document.js';
import { growthRule, newGrowths as growthsBetween, type GrowthChange } from '../../measure/compare/growth-changes.js';
import { growthLabels } from '../../rules/cost-labels.js';
import { acceptValue } from '../../rules/limits.js';
import { excessText, limitOf, risesFrom, type ChangeMark } from '../shared/changes.js';
import { growthCauseText, growthText, growthValue, largeText, worstGrowth } from '../shared/growth.js';
import type { JunitCase } from '../shared/page.js';
import type { MetricChange } from './metric-change.js';

/** Returns the regression to explain first. An exact count comes before a measured value, which often follows from it. */
export function firstGrowth({ exact }: AgainstDocument): GrowthChange | undefined {
  const all = growthRegressionsOf(exact);
  const counted = all.filter(({ candidate }) => growthKinds[candidate.name].isMeasured !== true);
  const figures = (counted.length > 0 ? counted : all).map(({ baseline, candidate }) => ({
    ...candidate,
    small: baseline?.large ?? candidate.small,
  }));
  const worst = worstGrowth({ figures, missing: {} });
  return all.find(({ candidate }) => candidate.name === worst?.name);
}

/** Returns the metrics that scale badly in the old version, but not in the new one. */
export function mendedGrowths({ exact }: AgainstDocument): readonly GrowthChange[] {
  const [before, now] = [exact.baseline?.growth, exact.candidate.growth];
  if (before === undefined || now === undefined) return [];
  return growthsBetween(now, before, []).flatMap(({ baseline: mended, candidate: old }) =>
    mended === null ? [] : { baseline: old, candidate: omit(mended, 'cause'), isAccepted: false },
  );
}

/** A measured value differs between runs, so its size for `--accept` gets this margin. */
const measuredMargin = 1.5;

export function growthAcceptValue({ candidate: { name, large, isAtLeast } }: GrowthChange): string {
  const kind = growthKinds[name];
  const size = kind.isMeasured ? measuredMargin * large : large;
  return acceptValue(name, kind, isAtLeast ? null : size);
}

/** Returns the change from a lock that sends nothing during a job to one that renews at an ordinary rate. */
function firstRenewal({ exact }: AgainstDocument): readonly GrowthChange[] {
  const [baseline, candidate] = [exact.baseline, exact.candidate].map((version) =>
    version?.growth?.figures.find(({ name }) => name === 'growth.longJob.commands'),
  );
  if (baseline?.large !== 0 || candidate === undefined) return [];
  return candidate.large > 0 && !candidate.grows ? [{ baseline, candidate, isAccepted: false }] : [];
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

function growthChange(change: GrowthChange, mark: ChangeMark, { accepted }: AgainstDocument): MetricChange {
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

function growthMark({ candidate, isAccepted }: GrowthChange): ChangeMark {
  if (isAccepted) return 'accepted';
  return growthKinds[candidate.name].isNote ? 'warning' : 'worse';
}

/** Returns only the metrics that have changed, the most telling regression first. */
export function growthRows(document: AgainstDocument): readonly MetricChange[] {
  const { newGrowths = [] } = document.exact;
  const first = firstGrowth(document);
  return [
    ...newGrowths
      .toSorted((a, b) => Number(b === first) - Number(a === first))
      .map((one) => growthChange(one, growthMark(one), document)),
    ...firstRenewal(document).map((one) => growthChange(one, 'warning', document)),
    ...mendedGrowths(document)
      .filter(({ candidate }) => !isSavedByWaiting(candidate.name, document))
      .map((one) => growthChange(one, 'better', document)),
  ];
}

export function growthCases(document: AgainstDocument): readonly JunitCase[] {
  const { candidate, newGrowths } = document.exact;
  const figures = (candidate.growth?.figures ?? []).map((figure): JunitCase => {
    const { name, cause } = figure;
    const change = growthRegressionsOf(document.exact).find((one) => one.candidate.name === name);
    if (change === undefined)
      return { name, group: 'growth', outcome: newGrowths ? 'passed' : 'skipped', message: largeText(figure) };
    return {
      name,
      group: 'growth',
      outcome: 'failure',
      message: growthText(change.candidate, change.baseline?.large),
      ...(cause?.origin && { place: cause.origin }),
    };
  });
  const lost = lostGrowthsOf(document).map(([name, message]): JunitCase => ({
    name,
    group: 'growth',
    outcome: 'error',
    message,
  }));
  return [...figures, ...lost];
}
