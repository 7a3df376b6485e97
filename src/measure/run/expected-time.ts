/** Estimates how long a benchmark takes. `npm run bench:start -- --estimates` compares this with real runs. */
import { exactly, repeated, sumOfRanges, type TimeRange } from '../../base/time-range.js';
import type { Measurement, Plan, StrategyPlan } from '../../contract/index.js';
import { lockTestTime } from '../../verify/own-lock/lock-test.js';
import { drainOf } from '../../rules/drain.js';
import { recoveryLimitMs, runsOfPlan } from '../../rules/failover-runs.js';
import { longestSamplingMs } from '../../rules/limits.js';
import { lightLoadTime } from './light-load.js';
import { warmupMs } from './steady-state.js';
import { countingMs, mayBeUnwatched } from './watching.js';
import { sum } from '../../base/sum.js';

export interface RunPart {
  /** `light` is the uncontended acquire of a single client. */
  readonly name: Measurement['name'] | 'setup' | 'warmup' | 'counting' | 'light' | 'report';
  readonly count: number;
  readonly each: TimeRange;
}

export type LockTestsLeft = 'search' | 'baseCases' | 'none';

/** Time to start and stop the clients of one window. */
const switchTime: TimeRange = [40, 100];

/** Time to simulate one application test of a comparison. */
const appTestTime: TimeRange = [3000, 15_000];

function setupTime({ backend, topology }: StrategyPlan): TimeRange {
  const isPlain = backend === 'redis' && topology.replicas === 0 && topology.kind !== 'redis-cluster';
  return isPlain ? [300, 1200] : [600, 5000];
}

function windowTime(plan: Plan, measurement: Measurement): TimeRange {
  const { name, windows, windowMs, generations, leastSamples, settings } = measurement;
  const [firstMs, laterMs] = [0, 1].map((window) => warmupMs(plan, plan.measurements, measurement, window));
  const warmup = exactly((firstMs + (windows - 1) * laterMs) / windows);
  const leastMs = plan.endsWhenDecided === true ? Math.min(windowMs, recoveryLimitMs(plan.ttlMs)) : windowMs;
  const samplingMs = leastSamples === undefined ? 0 : longestSamplingMs / (windows * generations * plan.repeat);
  const isLongRound = measurement.queueWarmupMs !== undefined;
  const drainMs = name === 'free' ? 0 : drainOf({ ...plan, ...settings, isLongRound }, name).limitMs;
  // After a fault, the servers must come back, and the last releases can time out.
  const recoveryMs = plan.faults.length > 0 && name !== 'free' ? 2000 : 0;
  return sumOfRanges([switchTime, warmup, [leastMs, Math.max(windowMs, samplingMs)], [0, drainMs + recoveryMs]]);
}

/**
 * Lists everything that takes time in a run, except the bug search of a user's lock.
 * @param plan Its strategies come from `runsOfPlan`.
 */
export function partsOf(plan: Plan): readonly RunPart[] {
  const { measurements, generations, repeat, faults, strategies, steadyLimitMs = 0 } = plan;
  const runs = strategies.length * repeat;
  // With faults, each lock runs on servers of its own. So does each application test.
  const groups = faults.length > 0 || plan.comparesApps ? runs : repeat;
  const free = measurements.find(({ name }) => name === 'free');
  const unwatched = measurements.filter((one) => mayBeUnwatched(plan, one, strategies));
  return [
    { name: 'setup', count: groups, each: repeated(sumOfRanges(strategies.map(setupTime)), repeat / groups) },
    { name: 'warmup', count: runs * generations, each: [Math.min(1000, steadyLimitMs), Math.min(5000, steadyLimitMs)] },
    {
      name: 'counting',
      count: runs * sum(unwatched, (one) => one.generations),
      each: sumOfRanges([switchTime, exactly(countingMs)]),
    },
    { name: 'light', count: groups * (free?.generations ?? 0), each: lightLoadTime(plan, runs / groups) },
    ...measurements.map((one) => ({
      name: one.name,
      count: (one.isConcurrent ? repeat : runs) * one.generations * one.windows,
      each: windowTime(plan, one),
    })),
    // This includes the control run without a lock.
    { name: 'report', count: 1, each: [700, 2000] },
  ];
}

/**
 * Returns the time for running these plans one after another. Null if their length depends on what they measure.
 * @param tests The tests of the user's locks that are still to run.
 */
export function expectedTime(plans: readonly Plan[], tests: LockTestsLeft = 'search'): TimeRange | null {
  if (plans.length === 0 || plans.some(({ operations, abortOnFail }) => operations !== null || abortOnFail))
    return null;
  const searches = tests === 'none' ? [] : plans[0].strategies.map((lock) => lockTestTime(lock, tests));
  // The searches can run concurrently, but they share the cores.
  const search: TimeRange = [Math.max(0, ...searches.map(([leastMs]) => leastMs)), sumOfRanges(searches)[1]];
  const appTests = repeated(appTestTime, plans[0].comparesApps && tests === 'search' ? plans[0].strategies.length : 0);
  const parts = plans.flatMap((plan) => partsOf({ ...plan, strategies: runsOfPlan(plan) }));
  return sumOfRanges([search, appTests, ...parts.map(({ each, count }) => repeated(each, count))]);
}
