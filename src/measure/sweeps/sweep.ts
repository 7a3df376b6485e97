/**
 * Runs a sweep: several benchmarks with different options. A `PlannedSweep` decides which one is next. The results are
 * saved after each benchmark, so that an interrupted sweep can be continued.
 */
import { type TimeRange } from '../../base/time-range.js';
import { exitCodes, mostSeriousExitCode, type Plan, type VariedOption } from '../../contract/index.js';
import { seededRandom, shuffled } from '../../base/random.js';
import { variableOf } from '../../rules/env-values.js';
import { RunStore } from '../record/run-folder.js';
import { runBenchmark, testAdapters, type BenchmarkOptions, type RunOptions } from '../run/benchmark.js';
import { expectedTime, type LockTestsLeft } from '../run/expected-time.js';
import { searchLock } from '../run/own-locks.js';
import { Batches, type SweepTools } from './batch.js';
import { whileInUse } from './in-use.js';
import { notMeasured, settingsText, type PlannedRun, type SweepRun } from './runs.js';
import { batchSize, withoutSharedRounds } from './side-by-side.js';
import { mayPostponeSearch, searchBest } from './simulate-best.js';
import { runSteps, type Step } from './steps.js';
import { isTuning, nextToSimulate, tuningExitCode } from './tuning.js';
import { takesTurns } from '../../rules/sweep-turns.js';

/** The content of study.json. */
export interface Sweep {
  readonly schemaVersion: 1;
  readonly startedAt: string;
  readonly seed: number;
  /** Identifies the options and the user's code. An interrupted sweep is continued only if both are the same. */
  readonly id: string;
  /** True if some runs, or the search for bugs, are not finished. */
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

export interface SweepStep extends PlannedRun {
  /** Number of runs that follow. Null if this is not known yet. */
  readonly later: number | null;
  /** This run and all that follow. Missing if they depend on the results. */
  readonly open?: readonly PlannedRun[];
}

export interface PlannedSweep extends Pick<Sweep, 'id' | 'seed' | 'thresholds'> {
  /** Part of the name of the results folder. */
  readonly name: string;
  /** Returns the next run. Returns null if the sweep is complete. */
  next(finished: FinishedRuns): SweepStep | null;
  /** Returns the varied options and all known runs, including runs that are not finished. */
  content(finished: FinishedRuns): Pick<Sweep, 'options' | 'runs'>;
  exitCode(runs: readonly SweepRun[]): number;
  /** Only if the sweep injects faults only into its best setting: all its runs. */
  readonly tuned?: readonly PlannedRun[];
}

export const sweepFile = 'study.json';

/** Returns the exit code of a sweep from that of its finished runs. A sweep that was killed must not look like a pass. */
export function sweepExitCode(ofRuns: number, isPartial: boolean): number {
  return isPartial && ofRuns === exitCodes.ok ? exitCodes.invalid : ofRuns;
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
  runs: readonly PlannedRun[],
): PlannedSweep {
  const random = shuffled(runs, seededRandom(seed, 'order of the study'));
  const loadOf = ({ rateHz, workers, contenders, thinkMs, holdMs }: Plan): number =>
    rateHz ?? (1000 * workers * contenders) / Math.max(0.1, thinkMs + holdMs);
  const order = runs.some(({ plan }) => usesOwnServers(plan))
    ? random.toSorted((a, b) => loadOf(a.plan) - loadOf(b.plan))
    : random;
  const tunes = runs.every(({ plan }) => isTuning(options, plan.strategies, plan.faults));
  return {
    id,
    seed,
    ...(tunes && runs.every(({ plan }) => mayPostponeSearch(plan)) && { tuned: runs }),
    name: options.map(({ name }) => variableOf(name) ?? name).join('-'),
    next: (finished) => {
      const [next, ...later] = order.filter(({ settings }) => !finished.has(settingsText(settings)));
      return next === undefined ? null : { ...next, later: later.length, open: [next, ...later] };
    },
    content: (finished) => ({
      options,
      runs: runs.map(({ settings }) => finished.get(settingsText(settings)) ?? notMeasured(settings)),
    }),
    exitCode: (all) =>
      tunes ? tuningExitCode(all) : mostSeriousExitCode(all.map((run) => run.exitCode ?? exitCodes.ok)),
  };
}

/**
 * Returns the time for a step and all later ones. Null if it is unknown.
 * @param isSearched True if the bug search of the user's locks has already run.
 */
export function timeLeftOf(step: SweepStep | null, tests: LockTestsLeft = 'search'): TimeRange | null {
  return expectedTime(withoutSharedRounds(step?.open?.map(({ plan }) => plan) ?? []), tests);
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
    searches: asked = true,
  }: Required<Omit<RunOptions, 'lockTests' | 'appTests'>> &
    Pick<BenchmarkOptions, 'searches'> & { readonly startedAt: Date },
  tools: SweepTools & { readonly search: typeof searchLock } = {
    benchmark: runBenchmark,
    testAdapters,
    search: searchLock,
  },
): Promise<Sweep> {
  const { id, seed, thresholds } = planned;
  const store =
    unfinished === null
      ? RunStore.named(out, `study-${planned.name}-${seed}`, startedAt, observer.note)
      : RunStore.open(unfinished.folder, observer.note);
  const finished = new Map<string, SweepRun>();
  // The rounds that points had finished in their turns before Ctrl-C. The report shows them, but a resume repeats them.
  const begun = new Map<string, SweepRun>();
  for (const run of unfinished?.runs ?? [])
    if (run.result !== null && run.exitCode !== null) finished.set(settingsText(run.settings), run);
  let isSearchOver = planned.tuned === undefined;
  const sweep = (exitCode?: number): Sweep => {
    const { options, runs } = planned.content(new Map([...begun, ...finished]));
    const partial = planned.next(finished) !== null || (!isSearchOver && nextToSimulate(runs) !== null);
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
  const searches = planned.tuned !== undefined && asked === true ? 'later' : asked;
  const common = { out: store.where, warnings, signal, external, machines, interruptedExitCode, searches } as const;
  const batches = new Batches(
    tools,
    common,
    [...finished.values()].flatMap(({ result }) => result ?? []),
  );
  const keep = (runs: readonly SweepRun[]): void => {
    for (const run of runs) finished.set(settingsText(run.settings), run);
    store.writeJson(sweepFile, sweep());
  };
  const keepInterrupted = (runs: readonly SweepRun[]): void => {
    for (const run of runs) {
      if (run.result?.partial === false) keep([run]);
      else if (run.result?.runs.length) begun.set(settingsText(run.settings), { ...run, exitCode: null });
    }
  };
  function* steps(): Generator<Step<readonly SweepRun[]>> {
    for (let step = planned.next(finished); step !== null; step = planned.next(finished)) {
      const { open = [step], later } = step;
      const batch = open.slice(0, batchSize(open.map(({ plan }) => plan)));
      const inTurns = batch.length > 1 && takesTurns(step.plan);
      const together = `${inTurns ? 'in turns' : 'at the same time'}, each on its own servers`;
      yield {
        title: batch.length > 1 ? together : settingsText(step.settings),
        size: batch.length,
        total: later === null ? null : finished.size + 1 + later,
        timeLeft: timeLeftOf(step, finished.size > 0 || asked === 'never' ? 'none' : 'search'),
        async run(runObserver) {
          await batches.testAdapters(open, { ...runObserver, phase: observer.phase });
          // No point is finished before the last turns, but a sweep that is killed earlier must have a report too.
          if (inTurns) keep([]);
          const runs = await batches.measure(batch, runObserver);
          if (inTurns && signal.aborted) keepInterrupted(runs);
          return runs;
        },
        keep,
      };
    }
  }
  await whileInUse(store.where, async () => {
    await runSteps(steps(), { finished: finished.size, observer, signal });
    if (batches.failure !== null && [...finished.values()].every(({ result }) => result === null)) {
      store.discard();
      throw batches.failure;
    }
    const runsSoFar = (): readonly SweepRun[] => planned.content(finished).runs;
    for await (const run of searchBest(planned.tuned ?? [], runsSoFar, { observer, signal }, tools.search)) keep([run]);
  });
  isSearchOver ||= !signal.aborted;
  const ended = sweep(signal.aborted ? interruptedExitCode() : undefined);
  store.writeJson(sweepFile, ended);
  return ended;
}
