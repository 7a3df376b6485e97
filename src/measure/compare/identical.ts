/** The result of `compare --against` if both versions have the same files and packages. */
import type { Observer } from '../../base/observer.js';
import { isEndlessLoop } from '../../user-code/endless-loops.js';
import {
  isReplayCost,
  LockbenchError,
  type LockTest,
  type Plan,
  type StrategyPlan,
  type ThresholdPlan,
} from '../../contract/index.js';
import { lookAtLock } from '../../verify/own-lock/first-look.js';
import { countAtRealServer } from './real-costs/real-costs.js';
import { simulate } from '../../verify/virtual-time/simulate.js';
import { countedOrReason } from '../metrics/metrics.js';
import { evaluateFigure } from '../metrics/thresholds.js';
import type { AgainstDocument } from './against-document.js';
import { costChanges } from './cost-changes.js';
import { costsWithReplay } from './replay.js';
import { growthKinds } from '../../contract/growth.js';

interface IdenticalPlan {
  readonly candidate: StrategyPlan;
  readonly thresholds: readonly ThresholdPlan[];
  readonly servers: Pick<Plan, 'servers' | 'image'>;
  readonly benchmark?: Plan;
}

/** Checks only the thresholds. A comparison is not needed, because the two versions are identical. */
export async function identicalPart(
  { candidate, thresholds, servers, benchmark }: IdenticalPlan,
  { observer, signal }: { readonly observer: Observer; readonly signal: AbortSignal },
): Promise<Pick<AgainstDocument, 'exact' | 'whyNoBaseline'>> {
  if (thresholds.length > 0)
    observer.phase(`${candidate.label}: no file has changed. Counting costs for the thresholds`);
  const hasGrowth = thresholds.some(({ metric }) => metric in growthKinds);
  const count = async (): Promise<Pick<LockTest, 'costs' | 'growth'>> =>
    (await countedFor(candidate, hasGrowth, signal)) ?? { costs: await countAtRealServer(candidate, servers, signal) };
  const test = thresholds.length === 0 ? {} : await count();
  const needsReplay = benchmark !== undefined && thresholds.some(({ metric }) => isReplayCost(metric));
  const [costs] = needsReplay
    ? await costsWithReplay(benchmark, [{ ...test, strategy: candidate }], signal)
    : [test.costs];
  signal.throwIfAborted();
  const version = { costs: costs ?? null, mistakes: [], coverage: null, isDecided: false };
  return {
    whyNoBaseline: null,
    exact: {
      baseline: version,
      candidate: version,
      costs: costs === undefined ? [] : costChanges(costs, costs, candidate.accepted ?? []),
      newMistakes: [],
      oldMistakes: [],
      newNotes: [],
      thresholds: thresholds.map((one) =>
        evaluateFigure(one, countedOrReason(one.metric, { ...test, ...(costs && { costs }) })),
      ),
    },
  };
}

/** Measures the costs of a lock in virtual time. Returns undefined if the lock cannot run there. */
async function countedFor(
  strategy: StrategyPlan,
  hasGrowth: boolean,
  signal: AbortSignal,
): Promise<Pick<LockTest, 'costs' | 'growth'> | undefined> {
  // A lock that also connects to outside servers is not simulated, because such a connection could end up at a
  // simulated server by accident.
  if (strategy.file!.startsWith('exec:') || (await lookAtLock(strategy)).servers.length > 0) return undefined;
  try {
    return (await simulate({ strategy, signal, hasCosts: true, hasGrowth, stories: 1 })).test ?? undefined;
  } catch (error) {
    if (!(error instanceof LockbenchError) || error.code === 'INTERNAL' || isEndlessLoop(error)) throw error;
    return undefined;
  }
}
