/** Replays the user's traffic through each version of a lock on the simulated clock, for `compare --against`. */
import { isReplayCost, replayCostNames, type CostName, type Costs, type LoadFigures } from '../../contract/index.js';
import type { LoadTrial, LockTest, Plan, StrategyPlan } from '../../contract/index.js';
import { simulatedReplay, tooManyCommands } from '../../rules/replay.js';
import { hasOnlyOwnRetries } from '../../rules/retry-name.js';
import { replayedRequests } from '../../user-code/traffic/traffic-file.js';
import { withRunner } from '../../verify/virtual-time/simulate.js';
import { refuseOwnRetryThreshold } from '../run/open-questions.js';
import { costChanges, costStateOf, verdictOf } from './cost-changes.js';
import { hasNewOverlaps, overlapBugs, overlapName } from './replay-overlaps.js';

export interface CountedLock extends Pick<LockTest, 'costs' | 'waitsByItself'> {
  readonly strategy: StrategyPlan;
}

/** A job needs at least an acquire and a release. */
const leastCommands = 2;

function valuesOf(all: readonly LoadFigures[]): Partial<Record<CostName, number[]>> {
  const each = (of: (figures: LoadFigures) => number | null): number[] => all.map((one) => Number(of(one)?.toFixed(4)));
  return {
    'replay.failed': each(({ lateShare }) => lateShare),
    'replay.wait.mean': each(({ meanWaitUs }) => meanWaitUs),
    'replay.wait.p99': each(({ waitUs }) => waitUs.p99),
    'replay.commands': each(({ commandsPerJob }) => commandsPerJob),
  };
}

/** The figures of each seed, or the reason why there are none. */
type Seeds = readonly LoadFigures[] | string;

interface Round {
  readonly plan: Plan;
  /** The total number of seeds after this round. */
  readonly seeds: number;
  readonly addsRetries: boolean;
  readonly signal: AbortSignal;
}

async function replayed({ strategy, costs }: CountedLock, earlier: Seeds, round: Round): Promise<Seeds> {
  if (typeof earlier === 'string') return earlier;
  const { plan, seeds, addsRetries, signal } = round;
  const requests = replayedRequests(plan);
  if (requests === undefined || costs?.isAtRealServer === true) return 'the lock cannot run on a simulated clock';
  const { mostCommands } = simulatedReplay;
  const jobs = requests.atMs.length;
  if (leastCommands * jobs > mostCommands) return tooManyCommands(mostCommands);
  const { holdMs, holdSpread, keys, latencyMs, waitMs, ttlMs } = plan;
  const load = { clients: jobs, rateHz: 0, keys, latencyMs, holdMs, ...(holdSpread && { holdSpread }) };
  const retry = addsRetries ? strategy.retry : { ...strategy.retry, limit: 0 };
  return withRunner({ strategy, signal }, async (runner) => {
    const all = [...earlier];
    for (let seed = all.length + 1; seed <= seeds; seed += 1) {
      const trial: LoadTrial = { load, jobs, ttlMs, retryMs: 0, recorded: { requests, seed, waitMs, retry } };
      const figures = await runner.load(trial);
      if (typeof figures === 'string') return figures;
      all.push(figures);
    }
    return all;
  });
}

function costsWith(lock: CountedLock, seeds: Seeds): Costs {
  const none = { values: {}, whyMissing: null, commands: [], retry: null, waiterCommands: null, leaks: [] };
  const costs: Costs = lock.costs ?? none;
  if (typeof seeds === 'string') {
    const skipped = Object.fromEntries(replayCostNames.map((name) => [name, seeds]));
    return { ...costs, skipped: { ...costs.skipped, ...skipped } };
  }
  const exclusion = seeds.flatMap((seed) => seed.exclusion ?? []);
  return { ...costs, values: { ...costs.values, ...valuesOf(seeds) }, exclusion };
}

/** Returns whether further seeds could change the exit code. */
export function needsMoreSeeds(before: Costs, now: Costs, accepted: readonly string[]): boolean {
  if (hasNewOverlaps(before, now) && !accepted.includes(overlapName))
    return overlapBugs(before, now, accepted).length === 0;
  const changes = costChanges(before, now, accepted).filter(({ name }) => isReplayCost(name));
  const states = changes.map(costStateOf);
  if (!states.includes('worse')) return states.includes('inconclusive');
  // Fewer failures would excuse the longer waits.
  const failed = changes.find(({ name }) => name === 'replay.failed');
  return failed?.verdict === 'same' && verdictOf(failed.name, failed.baseline, failed.candidate) === 'better';
}

/**
 * Returns the costs of each version together with those of its replay. If one version waits or retries by itself,
 * lockbench adds retries to none, as in a sweep.
 * @param locks The new version, followed by the old one if there is one.
 */
export async function costsWithReplay(
  plan: Plan,
  locks: readonly CountedLock[],
  signal: AbortSignal,
): Promise<Costs[]> {
  const addsRetries = !locks.some((lockTest) => hasOnlyOwnRetries({ retry: lockTest.strategy.retry, lockTest }));
  if (addsRetries) for (const lock of locks) refuseOwnRetryThreshold(plan, lock.strategy, lock);
  let all: Seeds[] = locks.map(() => []);
  let costs: Costs[] = [];
  for (const seeds of simulatedReplay.seeds) {
    const round = { plan, seeds, addsRetries, signal };
    all = await Promise.all(all.map((earlier, at) => replayed(locks[at], earlier, round)));
    costs = all.map((figures, at) => costsWith(locks[at], figures));
    const isCompared = all.filter((figures) => typeof figures !== 'string').length === 2;
    if (!isCompared || !needsMoreSeeds(costs[1], costs[0], locks[0].strategy.accepted ?? [])) break;
  }
  return costs;
}
