/** Measures the next runs of a sweep, side by side if there are several. Each version of a lock is simulated only once. */
import type { Observer } from '../../base/observer.js';
import { errorCodes, LockbenchError, type Plan, type Result } from '../../contract/index.js';
import { appTestsOf } from '../run/app-tests.js';
import type { BenchmarkOptions, runBenchmark } from '../run/benchmark.js';
import { lockTestsOf, type LockTests } from '../run/own-locks.js';
import type { InLongRound } from '../run/run-options.js';
import { sharedObservers } from '../run/together.js';
import { runSideBySide, turnsFor } from './side-by-side.js';
import type { PlannedRun, SweepRun } from './runs.js';

/** Returns a text that is equal for two runs if one simulation of the user's code is valid for both. */
function simulationKey({ strategies }: Pick<Plan, 'strategies'>): string {
  const own = strategies.filter(({ file }) => file !== null);
  const parts = ['label', 'topology', 'client', 'options', 'envValues', 'explicitTtlMs'] as const;
  return JSON.stringify(own.map((lock) => parts.map((name) => lock[name])));
}

const asConcurrent = (result: Result): Result => ({
  ...result,
  runs: result.runs.map((run) => ({ ...run, isConcurrent: true })),
});

export class Batches {
  /** The error of the first run that could not be measured. */
  failure: LockbenchError | null = null;
  /** A resumed sweep simulates again, because the code can depend on more than the ID covers. */
  readonly #simulated = new Map<string, Result['runs']>();
  /** The simulations that a run of the current batch has begun. */
  readonly #begun = new Map<string, Promise<LockTests>>();

  constructor(
    private readonly benchmark: typeof runBenchmark,
    private readonly options: BenchmarkOptions,
  ) {}

  async measure(runs: readonly PlannedRun[], observer: Observer): Promise<readonly SweepRun[]> {
    if (runs.length === 1) return [await this.#measureOne(runs[0], { observer })];
    const observers = sharedObservers(observer, runs.length, 'runs');
    const benchmarks = runs.map((run, at) => async (inLongRound: InLongRound) => {
      const key = simulationKey(run.plan);
      const earlier = this.#begun.get(key);
      let onLockTests: (tests: LockTests) => void = () => {};
      if (earlier === undefined) this.#begun.set(key, new Promise((resolve) => (onLockTests = resolve)));
      const known = earlier && { lockTests: await earlier };
      const options = { observer: observers[at], inLongRound, onLockTests, amend: asConcurrent, ...known };
      return this.#measureOne(run, options).finally(() => onLockTests(new Map()));
    });
    return runSideBySide(benchmarks, turnsFor(runs.map(({ plan }) => plan))).finally(() => this.#begun.clear());
  }

  async #measureOne({ settings, plan }: PlannedRun, more: Partial<BenchmarkOptions>): Promise<SweepRun> {
    const key = simulationKey(plan);
    const earlier = this.#simulated.get(key) ?? [];
    const options = { ...this.options, lockTests: lockTestsOf(earlier), appTests: appTestsOf(earlier), ...more };
    try {
      const result = await this.benchmark(plan, options);
      this.#simulated.set(key, [...earlier, ...result.runs]);
      return { settings, result, exitCode: result.exitCode, why: '' };
    } catch (error) {
      if (options.signal?.aborted === true || !(error instanceof LockbenchError)) throw error;
      // An error of one run, such as a lock that needs more servers, must not stop the others.
      this.failure ??= error;
      return { settings, result: null, exitCode: errorCodes[error.code], why: error.message };
    }
  }
}
