/**
 * Decides which costs of a lock, such as round trips or bytes sent, differ between two versions. Small differences are
 * ignored, because they can be random.
 */
import { median, pooledInterval } from '../../base/statistics.js';
import type { CostChange } from '../../contract/baseline.js';
import {
  costKinds,
  costNames,
  isReplayCost,
  isRise,
  isStallCost,
  replayCostNames,
  type CostName,
  type Costs,
} from '../../contract/index.js';
import { costOrReason } from '../metrics/metrics.js';
import { accepts } from '../../rules/limits.js';
import { stateOf, type State } from './checks/checks.js';
import { seedsWithOverlaps } from './replay-overlaps.js';

export type { CostChange };

export function verdictOf(name: CostName, before: number | null, now: number | null): CostChange['verdict'] {
  if (before === null || now === null) return 'unknown';
  if (isRise(costKinds[name], before, now)) return 'worse';
  return isRise(costKinds[name], now, before) ? 'better' : 'same';
}

/** A cost is inconclusive if its mean rose beyond the limit, but the seeds vary too much to confirm that. */
export function costStateOf(change: CostChange): State {
  const { name, baseline, candidate, verdict, isAccepted } = change;
  const isUnconfirmed = verdict === 'same' && !isAccepted && verdictOf(name, baseline, candidate) === 'worse';
  return isUnconfirmed ? 'inconclusive' : stateOf(change);
}

/**
 * Returns whether the seeds of one version are above those of the other, by the Mann-Whitney U test. Ranks, because one
 * large value would hide a difference of the means. With 12 seeds each, chance does this once in 200,000 times.
 */
function isAbove(high: readonly number[], low: readonly number[], name: CostName): boolean {
  const exceptions = high.reduce((count, value) => count + low.filter((other) => other >= value).length, 0);
  // Even a long backoff sometimes ends just after the release. The wide limits of these costs guard against chance.
  const allowedShare = isStallCost(name) ? 1 / 4 : 1 / 32;
  return exceptions <= allowedShare * high.length * low.length;
}

/**
 * Returns whether the confidence intervals of two versions are apart. A replay starts with three seeds, whose ranks
 * would be apart by chance once in 20 times.
 */
function isApart(high: readonly number[], low: readonly number[], name: CostName): boolean {
  const [upper, lower] = [high, low].map((seeds) => {
    // A few seeds can agree by chance, so assume a spread of at least half a point for failures, and 10 % for waits.
    const leastDeviation = name === 'replay.failed' ? 0.005 : 0.1 * median(seeds);
    const clusters = seeds.map((value) => [value]);
    return pooledInterval(clusters, leastDeviation, 3);
  });
  return upper !== null && lower !== null && upper.low > lower.high;
}

export function costChanges(
  baseline: Costs | null,
  candidate: Costs | null,
  accepted: readonly string[],
): readonly CostChange[] {
  if (baseline === null && candidate === null) return [];
  const wasTried = (name: CostName): boolean =>
    [baseline, candidate].some((costs) => (costs?.values[name] ?? costs?.skipped?.[name]) !== undefined);
  const names = [
    ...costNames.filter((name) => !isStallCost(name) || wasTried(name)),
    ...replayCostNames.filter(wasTried),
  ];
  const changes = names.map((name): CostChange => {
    const [before, now] = [baseline, candidate].map((costs) => {
      const figure = costOrReason(name, costs ?? undefined);
      return typeof figure === 'number' ? figure : null;
    });
    const [oldSeeds, newSeeds] = [baseline, candidate].map((costs) => costs?.values[name] ?? []);
    const verdict = verdictOf(name, before, now);
    const [high, low] = verdict === 'worse' ? [newSeeds, oldSeeds] : [oldSeeds, newSeeds];
    const isConfirmed = isReplayCost(name) ? isApart : isAbove;
    const isChance = (verdict === 'worse' || verdict === 'better') && !isConfirmed(high, low, name);
    // A job that overlaps with the holder has skipped its wait.
    const isUnearned = verdict === 'better' && name === 'replay.wait.mean' && seedsWithOverlaps(candidate) > 0;
    const isAccepted = accepts(accepted, name, costKinds[name], now);
    return { name, baseline: before, candidate: now, isAccepted, verdict: isChance || isUnearned ? 'same' : verdict };
  });
  // A slower handoff also lengthens both stalls. With a size, it covers them only in the change that raises it.
  const coversStalls =
    accepted.includes('cost.handOver') ||
    changes.some(({ name, verdict, isAccepted }) => name === 'cost.handOver' && verdict === 'worse' && isAccepted);
  return changes.map((one) => (coversStalls && isStallCost(one.name) ? { ...one, isAccepted: true } : one));
}
