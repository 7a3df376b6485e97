/** Decides which costs of a lock grow in its new version, but not or much less in the old one. */
import { growthKinds, type Growth, type GrowthFigure } from '../../contract/growth.js';
import { isRise, type CostKind } from '../../contract/index.js';
import { accepts } from '../../rules/limits.js';
import type { State } from './checks/checks.js';

export interface GrowthChange {
  readonly baseline: GrowthFigure | null;
  readonly candidate: GrowthFigure;
  readonly isAccepted: boolean;
}

/** If both versions grow, as all polling locks do, the new one must be this many times worse. */
const leastFactor = 3;

/** A heap that was not worth following has only warmed up, so its figure explains no part of a leak. */
function provenPart(baseline: GrowthFigure, candidate: GrowthFigure): number {
  return candidate.followedUpTo !== undefined && baseline.followedUpTo === undefined ? 0 : baseline.large;
}

/** Returns the value of the baseline that the candidate is compared with, and the rise from it that counts. */
export function growthRule(baseline: GrowthFigure, candidate: GrowthFigure): { from: number; kind: CostKind } {
  const kind = growthKinds[candidate.name];
  const times = kind.isMeasured || baseline.grows ? leastFactor : 2;
  return { from: provenPart(baseline, candidate), kind: { ...kind, times } };
}

function exceeds(baseline: GrowthFigure, candidate: GrowthFigure): boolean {
  const { from, kind } = growthRule(baseline, candidate);
  return baseline.isAtLeast !== true && isRise(kind, from, candidate.large);
}

/** Returns the growths that the baseline lacks. */
export function newGrowths(before: Growth, now: Growth, accepted: readonly string[]): readonly GrowthChange[] {
  return now.figures.flatMap((candidate) => {
    const { name, large, grows } = candidate;
    const { costs, isMeasured } = growthKinds[name];
    const baseline = before.figures.find((one) => one.name === name) ?? null;
    // A figure is missing without a reason if the baseline has no such growth, or if another one has hidden it.
    const isNew =
      baseline === null ? before.missing[name] === undefined && isMeasured !== true : exceeds(baseline, candidate);
    const isAccepted =
      accepts(accepted, name, growthKinds[name], candidate.isAtLeast ? null : large) ||
      costs.some((one) => accepted.includes(one));
    return grows && isNew ? { baseline, candidate, isAccepted } : [];
  });
}

interface Growths {
  readonly baseline: { readonly growth?: Growth } | null;
  readonly candidate: { readonly growth?: Growth };
  readonly newGrowths?: readonly GrowthChange[];
}

/** Returns each metric of the new version with its state. */
export function growthStates({
  baseline,
  candidate,
  newGrowths: added,
}: Growths): readonly (readonly [GrowthChange, State])[] {
  const [before, now] = [baseline?.growth, candidate.growth];
  const mended = before && now ? newGrowths(now, before, []) : [];
  return (now?.figures ?? []).map((figure) => {
    const { name, large, grows } = figure;
    const worse = added?.find((one) => one.candidate.name === name);
    if (worse?.isAccepted) return [worse, 'accepted'];
    if (worse !== undefined) return [worse, growthKinds[name].isNote ? 'warning' : 'worse'];
    const old = before?.figures.find((one) => one.name === name) ?? null;
    const change = { baseline: old, candidate: figure, isAccepted: false };
    const hasFirstRenewal = name === 'growth.longJob.commands' && old?.large === 0 && large > 0 && !grows;
    if (hasFirstRenewal) return [change, 'warning'];
    if (mended.some((one) => one.candidate.name === name)) return [change, 'better'];
    return [change, added === undefined ? 'unknown' : 'same'];
  });
}
