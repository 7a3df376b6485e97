/** The parts of the report of `compare --against` that tell how the costs grow. */
import { growthKinds } from '../../contract/growth.js';
import { growthRegressionsOf, lostGrowthsOf, type AgainstDocument } from '../../measure/compare/against-document.js';
import { newGrowths as growthsBetween, type GrowthChange } from '../../measure/compare/growth-changes.js';
import { growthText, largeText, worstGrowth } from '../shared/growth.js';
import type { TestCase } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { acceptValue } from '../../rules/limits.js';
import { omit } from '../../base/omit.js';

export const growthChangeText = ({ baseline, candidate }: GrowthChange): string =>
  growthText(candidate, baseline?.large);

/** Returns the growth to tell first. An exact count comes before a measured figure, which often only follows from it. */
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

/** Returns the growths of the old version that the new one lacks. */
export function mendedGrowths({ exact }: AgainstDocument): readonly GrowthChange[] {
  const [before, now] = [exact.baseline?.growth, exact.candidate.growth];
  if (before === undefined || now === undefined) return [];
  return growthsBetween(now, before, []).flatMap(({ baseline: mended, candidate: old }) =>
    mended === null ? [] : { baseline: old, candidate: omit(mended, 'cause'), isAccepted: false },
  );
}

/** A measured figure differs between runs, so its size for `--accept` gets this margin. */
const measuredMargin = 1.5;

export function growthAcceptValue({ candidate: { name, large, isAtLeast } }: GrowthChange): string {
  const kind = growthKinds[name];
  const size = kind.isMeasured ? measuredMargin * large : large;
  return acceptValue(name, kind, isAtLeast ? null : size);
}

/** Returns the change from a lock that is silent during a job to one that renews at an ordinary rate. */
function firstRenewal({ exact }: AgainstDocument): readonly GrowthChange[] {
  const [baseline, candidate] = [exact.baseline, exact.candidate].map((version) =>
    version?.growth?.figures.find(({ name }) => name === 'growth.longJob.commands'),
  );
  if (baseline?.large !== 0 || candidate === undefined) return [];
  return candidate.large > 0 && !candidate.grows ? [{ baseline, candidate, isAccepted: false }] : [];
}

export function growthNotes(document: AgainstDocument): readonly string[] {
  const { newGrowths = [] } = document.exact;
  const notes = newGrowths.filter(({ candidate }) => growthKinds[candidate.name].isNote);
  return [...notes, ...firstRenewal(document)].map(growthChangeText);
}

export function lostGrowthSentences(document: AgainstDocument): readonly string[] {
  return groupBy(lostGrowthsOf(document), ([, why]) => why).map(([why, lost]) => {
    const names = inWords(lost.map(([name]) => name));
    return `${document.strategy}: not decided, because ${names} can no longer be counted: ${why}`;
  });
}

/** Returns a label, and the figure of each version. */
export function growthCells({ baseline, candidate }: GrowthChange): readonly [string, string, string] {
  const { title, condition } = growthKinds[candidate.name];
  return [`${title} ${condition}`, baseline === null ? '-' : largeText(baseline), largeText(candidate)];
}

export function growthCases(document: AgainstDocument): readonly TestCase[] {
  const { candidate, newGrowths } = document.exact;
  const figures = (candidate.growth?.figures ?? []).map((figure): TestCase => {
    const { name, cause } = figure;
    const change = growthRegressionsOf(document.exact).find((one) => one.candidate.name === name);
    if (change === undefined)
      return { name, group: 'growth', outcome: newGrowths ? 'passed' : 'skipped', message: largeText(figure) };
    return {
      name,
      group: 'growth',
      outcome: 'failure',
      message: growthChangeText(change),
      ...(cause?.origin && { place: cause.origin }),
    };
  });
  const lost = lostGrowthsOf(document).map(([name, message]): TestCase => ({
    name,
    group: 'growth',
    outcome: 'error',
    message,
  }));
  return [...figures, ...lost];
}
