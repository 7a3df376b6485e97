/**
 * Tests a lock with a few seconds of real contention. A test case interleaves whole commands, so it cannot find a race
 * inside one of them, such as in an SQL statement with a subquery.
 */
import { rm } from 'node:fs/promises';
import type { Observer } from '../../base/observer.js';
import { newProcessFolder } from '../../base/temp-folder.js';
import { formatCount, formatSettingMs } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import {
  isGuardStop,
  LockbenchError,
  type LockFinding,
  type LockTest,
  type Plan,
  type RunResult,
  type Simulation,
  type StrategyPlan,
} from '../../contract/index.js';
import { lockWords } from '../../verify/virtual-time/refusal.js';
import type { Simulated, SimulationRequest } from '../../verify/virtual-time/simulate.js';
import { runBenchmark } from './benchmark.js';

export type SearchedLock = LockTest & { readonly strategy: StrategyPlan };

export interface Contention {
  /** Number of checked acquires. 0 if the run was inconclusive. */
  readonly acquires: number;
  readonly violations: number;
  /** Missing if there was no violation. */
  readonly finding?: LockFinding;
}

/** @param times The length of the run, as a multiple of the usual one. Default: 1 */
export type Contend = (lock: SearchedLock, times?: number) => Promise<Contention>;
/** Returns the plan of a benchmark with these options, for any lock. */
export type PlanLoad = (options: Readonly<Record<string, string>>) => Promise<Plan>;

const usualMs = 3000;
/** Short jobs and retry delays make many acquires meet. The long TTL keeps a stall from ending a lease. */
const load = {
  keys: '1',
  hold: '1ms',
  think: '1ms',
  retry: 'full-jitter:1ms-5ms',
  ttl: '10s',
  wait: '2s',
  warmup: '0',
};
/** A run without a violation shows nothing if it has fewer acquires. */
const leastAcquires = 100;
const inconclusive: Contention = { acquires: 0, violations: 0 };

/** Returns false if the lock was simulated, or if a known bug already lets two clients in without any fault. */
export function needsContention({ coverage, findings }: Pick<LockTest, 'coverage' | 'findings'>): boolean {
  const isExplained = findings.some(({ story }) => story?.mistake === 'overlap' && story.trouble === 'none');
  return coverage?.time === 'real' && !isExplained;
}

/** Reads only the check of mutual exclusion, because a busy machine can fail the other checks of a benchmark. */
export function contentionOf(run: RunResult | undefined): Contention {
  const verdict = run?.verdicts.find(({ check }) => check === 'mutual-exclusion');
  if (run === undefined || verdict === undefined || verdict.verdict === 'undecided') return inconclusive;
  const { violations } = verdict;
  const acquires = verdict.samples ?? 0;
  // After an acquire that took over half of the lease, the end of that lease is only a guess.
  const isLeaseGuessed = (run.waitUs.max ?? 0) / 1000 > run.ttlMs / 2;
  const isDecided = violations > 0 ? !isLeaseGuessed : acquires >= leastAcquires;
  return isDecided ? { acquires, violations } : inconclusive;
}

export function findingOf(strategy: StrategyPlan, { acquires, violations }: Contention, options: object): LockFinding {
  const explanation = {
    summary: 'two clients held the lock at the same time under real contention',
    observed: `${formatCount(violations)} of ${countOf(acquires, 'acquire')} overlapped with another one. No fault was injected, and no lease had expired`,
    note: 'The replay is a benchmark, which shows the commands of both clients. A rare race can need a longer --duration',
  };
  return {
    name: 'overlap',
    ...(strategy.accepted?.includes('overlap') ? { isMistake: false, isAccepted: true } : { isMistake: true }),
    rule: 'overlap',
    text: `${explanation.summary}. ${explanation.observed}`,
    explanation,
    lockWords: lockWords(strategy),
    loadWords: Object.entries({ ...options, stories: '0' }).flatMap(([name, value]) => [`--${name}`, value]),
  };
}

async function measure(plan: Plan, { strategy, ...test }: SearchedLock, signal: AbortSignal): Promise<Contention> {
  const out = newProcessFolder('lockbench-contention-');
  const strategies = [{ ...strategy, retry: plan.strategies[0].retry }];
  const lockTests = new Map([[strategy.label, test]]);
  try {
    const { runs } = await runBenchmark({ ...plan, strategies }, { out, signal, lockTests, control: false });
    return contentionOf(runs.at(0));
  } catch (error) {
    if (!(error instanceof LockbenchError) || error.code === 'INTERNAL' || isGuardStop(error.code)) throw error;
    return inconclusive;
  } finally {
    await rm(out, { recursive: true, force: true });
  }
}

/** Returns the test. It starts servers of its own, stores nothing, and repeats an inconclusive run once. */
export function contentionTest(
  planLoad: PlanLoad,
  { servers, image }: Pick<Plan, 'servers' | 'image'>,
  signal: AbortSignal,
  observer: Pick<Observer, 'phase'>,
): Contend {
  return async (lock, times = 1) => {
    const options = { ...load, isolate: 'process', duration: formatSettingMs(times * usualMs) };
    const plan = { ...(await planLoad(options)), servers: servers === 'external' ? 'auto' : servers, image } as const;
    observer.phase(`${lock.strategy.label}: testing ${options.duration} of real contention`);
    let result = await measure(plan, lock, signal);
    if (result.acquires === 0 && !signal.aborted) result = await measure(plan, lock, signal);
    return result.violations === 0 ? result : { ...result, finding: findingOf(lock.strategy, result, options) };
  };
}

/** Adds real contention to a simulation that has found no bug, unless the user has chosen a test case or faults. */
export async function withContention(
  { simulation, test }: Simulated,
  { strategy, story, troubles, signal }: SimulationRequest,
  contend: Contend,
): Promise<Simulation> {
  const { findings, coverage } = simulation;
  const isOver = signal.aborted || findings.some(({ isMistake }) => isMistake);
  if (test === null || isOver || (story ?? troubles) !== undefined || !needsContention(test)) return simulation;
  const { acquires, finding } = await contend({ ...test, strategy });
  return {
    ...simulation,
    findings: finding === undefined ? findings : [finding, ...findings],
    coverage: { ...coverage, contendedAcquires: acquires },
  };
}
