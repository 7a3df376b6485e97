/**
 * Decides which costs of a lock, such as round trips or bytes sent, differ between two versions. Small differences are
 * ignored, because they can be random.
 */
import { costKinds, costNames, isRise, type CostName, type Costs } from '../../contract/index.js';
import { costOrReason } from '../metrics/metrics.js';
import { accepts } from '../../rules/limits.js';

export interface CostChange {
  readonly name: CostName;
  /** Cost of the old version, averaged over all random seeds. Null if the cost was not counted. */
  readonly baseline: number | null;
  readonly candidate: number | null;
  readonly verdict: 'worse' | 'better' | 'same' | 'unknown';
  readonly isAccepted: boolean;
}

export function verdictOf(name: CostName, before: number | null, now: number | null): CostChange['verdict'] {
  if (before === null || now === null) return 'unknown';
  if (isRise(costKinds[name], before, now)) return 'worse';
  return isRise(costKinds[name], now, before) ? 'better' : 'same';
}

/**
 * Returns whether the seeds of one version are above those of the other, by the Mann-Whitney U test. Ranks, because one
 * large value would hide a difference of the means. With 12 seeds each, chance does this once in 200,000 times.
 */
function isAbove(high: readonly number[], low: readonly number[]): boolean {
  const exceptions = high.reduce((count, value) => count + low.filter((other) => other >= value).length, 0);
  return exceptions <= (high.length * low.length) / 32;
}

export function costChanges(
  baseline: Costs | null,
  candidate: Costs | null,
  accepted: readonly string[],
): readonly CostChange[] {
  if (baseline === null && candidate === null) return [];
  return costNames.map((name) => {
    const [before, now] = [baseline, candidate].map((costs) => {
      const figure = costOrReason(name, costs ?? undefined);
      return typeof figure === 'number' ? figure : null;
    });
    const [oldSeeds, newSeeds] = [baseline, candidate].map((costs) => costs?.values[name] ?? []);
    const verdict = verdictOf(name, before, now);
    const isChance =
      (verdict === 'worse' && !isAbove(newSeeds, oldSeeds)) || (verdict === 'better' && !isAbove(oldSeeds, newSeeds));
    const isAccepted = accepts(accepted, name, costKinds[name], now);
    return { name, baseline: before, candidate: now, isAccepted, verdict: isChance ? 'same' : verdict };
  });
}
