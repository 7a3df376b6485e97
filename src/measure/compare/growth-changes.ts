/** Decides which costs of a lock grow in its new version, but not or much less in the old one. */
import { growthKinds, isGrowth, type Growth, type GrowthFigure } from '../../contract/growth.js';
import { accepts } from '../../rules/limits.js';

export interface GrowthChange {
  readonly baseline: GrowthFigure | null;
  readonly candidate: GrowthFigure;
  readonly isAccepted: boolean;
}

/** If both versions grow, as all polling locks do, the new one must be this many times worse. */
const leastFactor = 3;

/** A heap that was not worth following has only warmed up, so its figure excuses no part of a leak. */
function provenPart(baseline: GrowthFigure, candidate: GrowthFigure): number {
  return candidate.followedUpTo !== undefined && baseline.followedUpTo === undefined ? 0 : baseline.large;
}

/** Returns the growths that the baseline lacks. */
export function newGrowths(before: Growth, now: Growth, accepted: readonly string[]): readonly GrowthChange[] {
  return now.figures.flatMap((candidate) => {
    const { name, large, grows } = candidate;
    const { costs, isMeasured } = growthKinds[name];
    const baseline = before.figures.find((one) => one.name === name) ?? null;
    const factor = isMeasured || baseline?.grows ? leastFactor : 2;
    // A figure is missing without a reason if the baseline has no such growth, or if another one has hidden it.
    const isNew =
      baseline === null
        ? before.missing[name] === undefined && isMeasured !== true
        : baseline.isAtLeast !== true && isGrowth(name, provenPart(baseline, candidate), large, factor);
    const isAccepted =
      accepts(accepted, name, growthKinds[name], candidate.isAtLeast ? null : large) ||
      costs.some((one) => accepted.includes(one));
    return grows && isNew ? { baseline, candidate, isAccepted } : [];
  });
}
