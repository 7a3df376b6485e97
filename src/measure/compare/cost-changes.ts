/**
 * Decides which costs of a lock, such as round trips or bytes sent, differ between two versions. Small differences are
 * ignored, because they can be random.
 */
import { costNames, type CostName, type Costs } from '../../contract/index.js';
import { costOrReason } from '../metrics/metrics.js';

export interface CostChange {
  readonly name: CostName;
  /** Cost of the old version, averaged over all random seeds. Null if the cost was not counted. */
  readonly baseline: number | null;
  readonly candidate: number | null;
  readonly verdict: 'worse' | 'better' | 'same' | 'unknown';
  readonly isAccepted: boolean;
}

/**
 * Thresholds for reporting a changed cost. `times` is the minimum ratio, and `by` is the minimum absolute difference. A
 * change must reach both.
 */
const leastChanges: Readonly<Record<CostName, { readonly times: number; readonly by: number }>> = {
  'cost.roundTrips': { times: 1, by: 0.5 },
  'cost.releaseRoundTrips': { times: 1, by: 0.5 },
  'cost.acquire': { times: 1.25, by: 500 },
  'cost.connections': { times: 1, by: 0.5 },
  'cost.commands': { times: 1, by: 0.5 },
  // The limit for bytes is generous, because a longer key or a comment in a Lua script hardly affects speed.
  'cost.bytes': { times: 2, by: 1_500 },
  'cost.wait': { times: 1.25, by: 2_000 },
  'cost.handOver': { times: 1.25, by: 1_000 },
  'cost.overtaking': { times: 1.5, by: 0.1 },
  'cost.waiterCommands': { times: 1.5, by: 5 },
  'cost.leaks': { times: 1.5, by: 1 },
};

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
  candidate: Costs,
  accepted: readonly string[],
): readonly CostChange[] {
  return costNames.map((name) => {
    const [before, now] = [baseline, candidate].map((costs) => {
      const figure = costOrReason(name, costs ?? undefined);
      return typeof figure === 'number' ? figure : null;
    }) as [number | null, number | null];
    const change = { name, baseline: before, candidate: now, isAccepted: accepted.includes(name) };
    if (before === null || now === null) return { ...change, verdict: 'unknown' };
    const { times, by } = leastChanges[name];
    const [low, high] = [Math.min(before, now), Math.max(before, now)];
    const seeds = [baseline!.values[name]!, candidate.values[name]!];
    const counts =
      high >= times * low && high - low >= by && isAbove(seeds[Number(now > before)], seeds[Number(now <= before)]);
    return { ...change, verdict: !counts ? 'same' : now > before ? 'worse' : 'better' };
  });
}
