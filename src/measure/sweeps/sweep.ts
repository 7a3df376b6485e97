/**
 * Runs a sweep: several benchmarks with different options. A `PlannedSweep` decides which one is next. The results are
 * saved after each benchmark, so that an interrupted sweep can be continued.
 */
import {
  errorCodes,
  exitCodes,
  LockbenchError,
  mostSeriousExitCode,
  type Plan,
  type Result,
  type RunResult,
  type Settings,
  type VariedOption,
} from '../../contract/index.js';
import type { Observer } from '../../base/observer.js';
import { seededRandom, shuffled } from '../../base/random.js';
import { variableOf } from '../../rules/env-values.js';
import { RunStore } from '../record/run-folder.js';
import { runBenchmark, type RunOptions } from '../run/benchmark.js';
import { lockTestsOf } from '../run/own-locks.js';
import { expectedTime } from '../run/expected-time.js';
import { runSteps, type Step } from './steps.js';
import { appTestsOf } from '../run/app-tests.js';

export interface SweepRun {
  readonly settings: Settings;
  /** Result of the benchmark with these settings. Null if it was not measured. */
  readonly result: Result | null;
  /** Exit code of this run. Null if the run was not finished. */
  readonly exitCode: number | null;
  /** Explains why there is no result. Otherwise empty. */
  readonly why: string;
}

/** The content of study.json. */
export interface Sweep {
  readonly schemaVersion: 1;
  readonly startedAt: string;
  readonly seed: number;
  /** Identifies the options and the user's code. An interrupted sweep is continued only if both are the same. */
  readonly id: string;
  /** True if some runs are not finished. */
  readonly partial: boolean;
  readonly exitCode: number;
  readonly folder: string;
  readonly options: readonly VariedOption[];
  readonly runs: readonly SweepRun[];
  /** Thresholds that the search for the highest request rate (`--rate max`) must meet. Missing in other sweeps. */
  readonly thresholds?: readonly string[];
}

/** The finished benchmark runs, keyed by their command-line options, such as `--contenders 16 --ttl 2s`. */
export type FinishedRuns = ReadonlyMap<string, SweepRun>;

export interface SweepStep {
  readonly settings: Settings;
  readonly plan: Plan;
  /** Number of runs that follow. Null if this is not known yet. */
  readonly later: number | null;
  /** The plans of this run and of all that follow. Missing if they depend on the results. */
  readonly openPlans?: readonly Plan[];
}

export interface PlannedSweep extends Pick<Sweep, 'id' | 'seed' | 'thresholds'> {
  /** Part of the name of the results folder. */
  readonly name: string;
  /** Returns the next run. Returns null if the sweep is complete. */
  next(finished: FinishedRuns): SweepStep | null;
  /** Returns the varied options and all known runs, including runs that are not finished. */
  content(finished: FinishedRuns): Pick<Sweep, 'options' | 'runs'>;
  exitCode(runs: readonly SweepRun[]): number;
}

export const sweepFile = 'study.json';

/** Returns the exit code of a sweep from that of its finished runs. A sweep that was killed must not look like a pass. */
export function sweepExitCode(ofRuns: number, isPartial: boolean): number {
  return isPartial && ofRuns === exitCodes.ok ? exitCodes.invalid : ofRuns;
}

/** Returns a text that is equal for two runs if one simulation of the user's code is valid for both. */
export function simulationKey({ strategies }: Pick<Plan, 'strategies'>): string {
  const own = strategies.filter(({ file }) => file !== null);
  return JSON.stringify(
    own.map(({ label, topology, client, options, envValues }) => [label, topology, client, options, envValues]),
  );
}

export function usesOwnServers({ external }: Plan): boolean {
  return Object.keys(external).length > 0;
}

/**
 * Creates a sweep from a fixed list of runs. The runs execute in random order. On the user's
 * own servers, they execute from the lowest to the highest load.
 */
export function allRuns(
  { id, seed, options }: Pick<Sweep, 'id' | 'seed' | 'options'>,
  runs: readonly Omit<SweepStep, 'later'>[],
): PlannedSweep {
  const random = shuffled(runs, seededRandom(seed, 'order of the study'));
  const loadOf = ({ rateHz, workers, contenders, thinkMs, holdMs }: Plan): number =>
    rateHz ?? (1000 * workers * contenders) / Math.max(0.1, thinkMs + holdMs);
  const order = runs.some(({ plan }) => usesOwnServers(plan))
    ? random.toSorted((a, b) => loadOf(a.plan) - loadOf(b.plan))
    : random;
  return {
    id,
    seed,
    name: options.map(({ name }) => name).join('-'),
    next: (finished) => {
      const [next, ...later] = order.filter(({ settings }) => !finished.has(settingsText(settings)));
      return next === undefined
        ? null
        : { ...next, later: later.length, openPlans: [next, ...later].map(({ plan }) => plan) };
    },
    content: (finished) => ({
      options,
      runs: runs.map(({ settings }): SweepRun => {
        const notMeasured = { settings, result: null, exitCode: null, why: 'the parameter sweep was interrupted' };
        return finished.get(settingsText(settings)) ?? notMeasured;
      }),
    }),
    exitCode: (all) => mostSeriousExitCode(all.flatMap((run) => run.exitCode ?? [])),
  };
}

/**
 * Runs a series of benchmarks, and saves the results after each one.
 * @param unfinished An interrupted series with the same ID, or null. Its finished runs are not repeated.
 */
export async function runSweep(
  planned: PlannedSweep,
  unfinished: Sweep | null,
  {
    out,
    observer,
    signal,
    external,
    warnings,
    machines,
    interruptedExitCode,
    startedAt,
  }: Required<Omit<RunOptions, 'lockTests' | 'appTests'>> & { readonly startedAt: Date },
  benchmark = runBenchmark,
): Promise<Sweep> {
  const { id, seed, thresholds } = planned;
  const store =
    unfinished === null
      ? RunStore.named(out, `study-${planned.name}-${seed}`, startedAt, observer.note)
      : RunStore.open(unfinished.folder, observer.note);
  const finished = new Map<string, SweepRun>();
  for (const run of unfinished?.runs ?? []) if (run.result !== null) finished.set(settingsText(run.settings), run);
  const sweep = (exitCode?: number): Sweep => {
    const { options, runs } = planned.content(finished);
    const partial = planned.next(finished) !== null;
    const codes = [planned.exitCode(runs), ...(store.isAsRequested ? [] : [exitCodes.environment])];
    return {
      schemaVersion: 1,
      startedAt: unfinished?.startedAt ?? startedAt.toISOString(),
      seed,
      id,
      partial,
      exitCode: exitCode ?? sweepExitCode(mostSeriousExitCode(codes), partial),
      folder: store.where,
      options,
      runs,
      ...(thresholds === undefined ? {} : { thresholds }),
    };
  };
  let failure: LockbenchError | null = null;
  // A resumed sweep simulates again, because the code can depend on more than the ID covers.
  const simulated = new Map<string, readonly RunResult[]>();
  const measure = async ({ settings, plan }: SweepStep, runObserver: Observer): Promise<SweepRun> => {
    const earlier = simulated.get(simulationKey(plan)) ?? [];
    try {
      const result = await benchmark(plan, {
        out: store.where,
        observer: runObserver,
        warnings,
        signal,
        external,
        machines,
        interruptedExitCode,
        lockTests: lockTestsOf(earlier),
        appTests: appTestsOf(earlier),
      });
      simulated.set(simulationKey(plan), [...earlier, ...result.runs]);
      return { settings, result, exitCode: result.exitCode, why: '' };
    } catch (error) {
      if (signal.aborted || !(error instanceof LockbenchError)) throw error;
      // An error of one run, such as a lock that needs more servers, must not stop the others.
      failure ??= error;
      return { settings, result: null, exitCode: errorCodes[error.code], why: error.message };
    }
  };
  function* steps(): Generator<Step<SweepRun>> {
    for (;;) {
      const step = planned.next(finished);
      if (step === null) return;
      const title = settingsText(step.settings);
      yield {
        title,
        total: step.later === null ? null : finished.size + 1 + step.later,
        timeLeft: expectedTime(step.openPlans ?? [], finished.size > 0),
        run: (runObserver) => measure(step, runObserver),
        keep(run) {
          finished.set(title, run);
          store.writeJson(sweepFile, sweep());
        },
      };
    }
  }
  await runSteps(steps(), { finished: finished.size, observer, signal });
  if (failure !== null && [...finished.values()].every(({ result }) => result === null)) {
    store.discard();
    throw failure;
  }
  const ended = sweep(signal.aborted ? interruptedExitCode() : undefined);
  store.writeJson(sweepFile, ended);
  return ended;
}

/** Returns the options as on the command line, such as `--contenders 16 --ttl 2s`. */
export function settingsText(settings: Settings): string {
  return Object.entries(settings)
    .map(([name, value]) => `--${name}${variableOf(name) === null ? ' ' : '='}${value}`)
    .join(' ');
}
