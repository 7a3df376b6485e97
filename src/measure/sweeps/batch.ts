/** Measures the next runs of a sweep, side by side if there are several. Each version of a lock is simulated only once. */
import { availableParallelism } from 'node:os';
import type { Observer, Tick } from '../../base/observer.js';
import { sum } from '../../base/sum.js';
import { errorCodes, LockbenchError, type Plan, type Result, type RunResult } from '../../contract/index.js';
import type { AppTests } from '../run/app-steps.js';
import type { BenchmarkOptions, runBenchmark, testAdapters } from '../run/benchmark.js';
import { CpuWatch } from '../run/cpu-watch.js';
import { lockTestsOf, type LockTests } from '../run/own-locks.js';
import type { InLongRound } from '../run/run-options.js';
import { sharedObservers } from '../run/together.js';
import { runSideBySide, turnsFor } from './side-by-side.js';
import { notMeasured, settingsText, type PlannedRun, type SweepRun } from './runs.js';
import { takesTurns } from '../../rules/sweep-turns.js';

/** Returns a text that is equal for two runs if one simulation of the user's code is valid for both. */
function simulationKey({ strategies }: Pick<Plan, 'strategies'>): string {
  const own = strategies.filter(({ file }) => file !== null);
  const parts = ['label', 'topology', 'client', 'options', 'envValues', 'explicitTtlMs'] as const;
  return JSON.stringify(own.map((lock) => parts.map((name) => lock[name])));
}

export interface SweepTools {
  readonly benchmark: typeof runBenchmark;
  readonly testAdapters: typeof testAdapters;
}

export class Batches {
  /** The error of the first run that could not be measured. */
  failure: LockbenchError | null = null;
  /** A resumed sweep simulates again, because the code can depend on more than the ID covers. */
  readonly #lockTests = new Map<string, LockTests>();
  readonly #earlierRuns = new Map<string, Result['runs']>();

  /** @param resumed The results of an interrupted sweep, which also show how its adapters wait. */
  constructor(
    private readonly tools: SweepTools,
    private readonly options: BenchmarkOptions,
    private readonly resumed: readonly Result[],
  ) {}

  /** Tests the adapters of all runs that are known so far, because each setting must get the same retries. */
  async testAdapters(runs: readonly PlannedRun[], observer: Observer): Promise<void> {
    const withAdapter = runs.filter(({ plan }) => plan.strategies.some(({ env }) => env !== undefined));
    const versions = new Map(withAdapter.map((run) => [simulationKey(run.plan), run]));
    const tests = [...versions]
      .filter(([key]) => !this.#lockTests.has(key))
      .map(([key, { plan, settings }]) => async () => {
        const phase = (text: string): void =>
          observer.phase(versions.size > 1 ? `${settingsText(settings)}, ${text}` : text);
        const tested = await this.tools
          .testAdapters(plan, { ...this.options, observer: { ...observer, phase } })
          .catch((error: unknown) => {
            // The benchmark of this setting meets the same error, and reports it.
            if (this.options.signal?.aborted === true || !(error instanceof LockbenchError)) throw error;
            return new Map();
          });
        this.#lockTests.set(key, tested);
      });
    await runSideBySide(tests, Object.keys(this.options.external ?? {}).length > 0 ? 1 : availableParallelism());
  }

  async measure(runs: readonly PlannedRun[], observer: Observer): Promise<readonly SweepRun[]> {
    if (runs.length === 1) return [await this.#measureOne(runs[0], { observer })];
    const observers = sharedObservers(observer, runs.length, 'runs');
    const cpuWatch = new CpuWatch();
    const done = runs.map(() => 0);
    const inTurns = takesTurns(runs[0].plan);
    const benchmarks = runs.map((run, at) => (inLongRound: InLongRound, nextTurn: () => Promise<void>) => {
      const tick = (one: Tick): void => {
        done[at] = one.doneShare ?? 0;
        if (!inTurns && !cpuWatch.signal.aborted) observers[at].tick(one);
        else observer.tick({ ...one, label: settingsText(run.settings), doneShare: sum(done) / runs.length });
      };
      const sharing = inTurns ? { nextTurn } : { inLongRound, cpuWatch };
      return this.#measureOne(run, { observer: { ...observer, tick }, ...sharing });
    });
    return runSideBySide(benchmarks, turnsFor(runs.map(({ plan }) => plan)), () => cpuWatch.signal.aborted);
  }

  /** Turns lockbench's retries off for each adapter that waits or retries by itself with any of its settings. */
  #withSameRetries(plan: Plan): Plan {
    const all = [...this.#lockTests.values(), ...this.resumed.map(({ runs }) => lockTestsOf(runs))];
    const strategies = plan.strategies.map((lock) => {
      const waits = lock.retry.onlyIfSingleAttempt && all.some((tests) => tests.get(lock.label)?.waitsByItself);
      return waits ? { ...lock, retry: { ...lock.retry, isLeftToLock: true as const } } : lock;
    });
    return { ...plan, strategies };
  }

  async #measureOne({ settings, plan }: PlannedRun, more: Partial<BenchmarkOptions>): Promise<SweepRun> {
    const key = simulationKey(plan);
    const earlier = this.#earlierRuns.get(key) ?? [];
    const known = { lockTests: this.#lockTests.get(key) ?? new Map(), appTests: appTestsOf(earlier) };
    const options = { ...this.options, ...known, ...more };
    try {
      const result = await this.tools.benchmark(this.#withSameRetries(plan), options);
      this.#earlierRuns.set(key, [...earlier, ...result.runs]);
      return { settings, result, exitCode: result.exitCode, why: '' };
    } catch (error) {
      // The other runs of the batch may have finished rounds.
      if (options.signal?.aborted === true) return notMeasured(settings);
      if (!(error instanceof LockbenchError)) throw error;
      // An error of one run, such as a lock that needs more servers, must not stop the others.
      this.failure ??= error;
      return { settings, result: null, exitCode: errorCodes[error.code], why: error.message };
    }
  }
}

/** Returns the simulations of earlier runs, so that a sweep simulates each application test only once. */
function appTestsOf(runs: readonly RunResult[]): AppTests {
  return new Map(runs.flatMap(({ strategy, appTest }) => (appTest === undefined ? [] : [[strategy, appTest]])));
}
