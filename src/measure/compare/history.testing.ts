/** Creates series of stored runs, by hand or from a model of a noisy machine. */
import type { Random } from '../../base/random.js';
import type { Environment, FreeKey, RunResult } from '../../contract/index.js';
import { freeKey, latency, result, round, run } from '../../reports/benchmark/testing.js';
import type { Point } from './history.js';

const usualRun = run('lock', { repeats: [round(1, 9)] });
const usualResult = result([]);

/** Creates the run of day `at` + 1 of a year, with the commit `c0`, `c1` and so on. */
export function pointAt(
  at: number,
  free: Partial<FreeKey> = {},
  changes: Partial<RunResult> = {},
  environment: Partial<Environment> = {},
): Point {
  const own = { ...usualRun, freeKey: freeKey(free), ...changes };
  return {
    run: own,
    result: {
      ...usualResult,
      runs: [own],
      startedAt: new Date(Date.UTC(2026, 0, at + 1)).toISOString(),
      environment: { ...usualResult.environment, projectCommit: `c${at}`, ...environment },
    },
  };
}

/** Returns the true cost of a run, relative to the first. */
export type Truth = (at: number) => number;

export interface Machine {
  /** The standard deviation of a run's logarithm. */
  readonly noise: number;
  /** The share of runs with a slowdown from a Pareto distribution, which has no finite variance. */
  readonly outliers: number;
  /** The chance that a slow phase begins. It slows runs by 20 to 100 %, and lasts for `phaseRuns` runs on average. */
  readonly phases: number;
  readonly phaseRuns: number;
}

export const machines = {
  quiet: { noise: 0.03, outliers: 0, phases: 0, phaseRuns: 1 },
  'heavy tails': { noise: 0.08, outliers: 0.15, phases: 0, phaseRuns: 1 },
  'short slow phases': { noise: 0.08, outliers: 0.1, phases: 0.1, phaseRuns: 3 },
  'long slow phases': { noise: 0.08, outliers: 0.1, phases: 0.05, phaseRuns: 10 },
} as const satisfies Record<string, Machine>;

/** Simulates the CPU times of a series. A slow phase affects the server less than the client, and outliers are independent. */
export function simulatedSeries(runs: number, truth: Truth, machine: Machine, random: Random): readonly Point[] {
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const noise = (): number =>
    Math.exp(machine.noise * normal()) * (random() < machine.outliers ? (1 - random()) ** -0.5 : 1);
  let [slowdown, serverShare] = [1, 1];
  return Array.from({ length: runs }, (_, at) => {
    if (slowdown > 1 && random() < 1 / machine.phaseRuns) slowdown = 1;
    else if (slowdown === 1 && random() < machine.phases)
      [slowdown, serverShare] = [1.2 + 0.8 * random(), 0.4 + 0.6 * random()];
    return pointAt(at, {
      acquireUs: { ...latency(1, 1, 1), p50: null },
      clientCpuUs: 70 * truth(at) * slowdown * noise(),
      busiestServerCpuUs: 30 * slowdown ** serverShare * noise(),
    });
  });
}
