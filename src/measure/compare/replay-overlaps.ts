/** Decides whether the overlapping jobs of a replay are a new bug. */
import { sum } from '../../base/sum.js';
import { formatCount } from '../../base/units.js';
import type { Costs, LockFinding } from '../../contract/index.js';

type Replayed = Pick<Costs, 'exclusion'> | null | undefined;

export const overlapName = 'replay-overlap';
/**
 * The number of seeds with overlaps that confirm the bug. Unless a lease explains them, the cause may be a rare race
 * that the old version has too.
 */
const leastSeeds = { withShortLease: 2, otherwise: 5 } as const;

export const seedsWithOverlaps = (costs: Replayed): number =>
  costs?.exclusion?.filter(({ overlaps }) => overlaps > 0).length ?? 0;

const outlastsLease = (costs: Replayed): boolean => costs?.exclusion?.some((seed) => seed.outlastsLease) === true;

/** Returns a text such as "41 times in 3 of 3 seeds". */
export function overlapsText(costs: Replayed): string {
  const seeds = costs?.exclusion ?? [];
  const count = sum(seeds, ({ overlaps }) => overlaps);
  const times = count === 1 ? 'once' : `${formatCount(count)} times`;
  return `${times} in ${seedsWithOverlaps(costs)} of ${seeds.length} seeds`;
}

/** Returns whether only the new version has overlaps, and the old one was not just lucky with its long jobs. */
export function hasNewOverlaps(before: Replayed, now: Replayed): boolean {
  const wasSafe = before?.exclusion !== undefined && seedsWithOverlaps(before) === 0 && !outlastsLease(before);
  return wasSafe && seedsWithOverlaps(now) > 0;
}

export function overlapBugs(before: Replayed, now: Replayed, accepted: readonly string[]): readonly LockFinding[] {
  const isConfirmed = seedsWithOverlaps(now) >= leastSeeds[outlastsLease(now) ? 'withShortLease' : 'otherwise'];
  if (!hasNewOverlaps(before, now) || !isConfirmed || accepted.includes(overlapName)) return [];
  const explanation = {
    summary: 'with your traffic, two clients held the lock at the same time',
    ...(outlastsLease(now) && { cause: 'The longest replayed job loses its lock before it ends' }),
    observed: `Jobs overlapped ${overlapsText(now)}, and never with the old version`,
  };
  const name = overlapName;
  return [{ name, isMistake: true, rule: 'overlap', accept: name, text: explanation.summary, explanation }];
}
