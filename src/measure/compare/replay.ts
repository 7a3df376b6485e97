/** Replays the user's traffic through each version of a lock on the simulated clock, for `compare --against`. */
import { replayCostNames, type CostName, type Costs, type LoadFigures } from '../../contract/index.js';
import type { LoadTrial, LockTest, Plan, StrategyPlan } from '../../contract/index.js';
import { simulatedReplay, tooManyCommands } from '../../rules/replay.js';
import { hasOnlyOwnRetries } from '../../rules/retry-name.js';
import { replayedRequests } from '../../user-code/traffic/traffic-file.js';
import { withRunner } from '../../verify/virtual-time/simulate.js';
import { refuseOwnRetryThreshold } from '../run/open-questions.js';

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

/** Returns the figures of each seed, or the reason why there are none. */
async function replayed(plan: Plan, { strategy, costs }: CountedLock, addsRetries: boolean, signal: AbortSignal) {
  const requests = replayedRequests(plan);
  if (requests === undefined || costs?.isAtRealServer === true) return 'the lock cannot run on a simulated clock';
  const { seeds, mostCommands } = simulatedReplay;
  const jobs = requests.atMs.length;
  if (leastCommands * jobs > mostCommands) return tooManyCommands(mostCommands);
  const { holdMs, holdSpread, keys, latencyMs, waitMs, ttlMs } = plan;
  const load = { clients: jobs, rateHz: 0, keys, latencyMs, holdMs, ...(holdSpread && { holdSpread }) };
  const retry = addsRetries ? strategy.retry : { ...strategy.retry, limit: 0 };
  return withRunner({ strategy, signal }, async (runner) => {
    const all: LoadFigures[] = [];
    for (let seed = 1; seed <= seeds; seed += 1) {
      const trial: LoadTrial = { load, jobs, ttlMs, retryMs: 0, recorded: { requests, seed, waitMs, retry } };
      const figures = await runner.load(trial);
      if (typeof figures === 'string') return figures;
      all.push(figures);
    }
    return all;
  });
}

/**
 * Returns the costs of each version together with those of its replay. If one version waits or retries by itself,
 * lockbench adds retries to none, as in a sweep.
 */
export function costsWithReplay(plan: Plan, locks: readonly CountedLock[], signal: AbortSignal): Promise<Costs[]> {
  const addsRetries = !locks.some((lockTest) => hasOnlyOwnRetries({ retry: lockTest.strategy.retry, lockTest }));
  if (addsRetries) for (const lock of locks) refuseOwnRetryThreshold(plan, lock.strategy, lock);
  const none = { values: {}, whyMissing: null, commands: [], retry: null, waiterCommands: null, leaks: [] };
  return Promise.all(
    locks.map(async (lock) => {
      const costs: Costs = lock.costs ?? none;
      const figures = await replayed(plan, lock, addsRetries, signal);
      if (typeof figures !== 'string') return { ...costs, values: { ...costs.values, ...valuesOf(figures) } };
      return {
        ...costs,
        skipped: { ...costs.skipped, ...Object.fromEntries(replayCostNames.map((name) => [name, figures])) },
      };
    }),
  );
}
