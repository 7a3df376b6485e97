/** Tests locks with faults, one lock and one fault at a time, and compares the results with the predictions. */
import { type Fault, type Load, type LockTest, type Plan } from '../contract/index.js';
import { silent, type Observer } from '../base/observer.js';
import { claimsOf, lockTestsOf } from '../measure/run/own-locks.js';
import { repeatedAlone } from './alone.js';
import { benchmarkLocks, loadOfBenchmark, type BenchmarkLoad } from './benchmark.js';
import { confirmChoice } from './last-step.js';
import { tryLoad, type LoadOptions, type LoadResult, type Tuning } from './load.js';
import { bugsOf, type ScorecardRow } from './row.js';
import { withHeartbeat } from '../base/heartbeat.js';
import type { FinishedTests } from './finished-tests.js';
import { measureFreeLocks } from './free-locks.js';
import { brokenAnyway, emptyCell, interrupted, type ScorecardCell } from './cell.js';
import { titleOf } from './events.js';
import { measureCell } from './measure-cell.js';
import { Schedule } from './schedule.js';
import { setUpOf, type Resolve } from './set-up.js';
import { cellsOfSearch, runEvents } from './test-case-cells.js';
import { eventTestsOf, gatingFaults, testsOf, type Test } from './tests.js';
import { testMitigations, withFsyncCost } from './with-mitigations.js';

export interface Scorecard {
  readonly schemaVersion: 1;
  readonly startedAt: string;
  readonly trials: number;
  readonly partial: boolean;
  /** True if each lock was tested with all faults, and not only with the most important ones. */
  readonly full: boolean;
  readonly rows: readonly ScorecardRow[];
  /** A known lock on the backend of the user's lock, with the same events. It is never recommended or evaluated. */
  readonly known?: ScorecardRow;
  /** Added when the scorecard is stored. */
  readonly exitCode?: number;
  /** The workload that the user described. Missing if the user gave none. */
  readonly load?: Load;
  /** Recorded traffic, or a load with thresholds. It takes the place of `load`. */
  readonly benchmark?: BenchmarkLoad;
  /** The best TTL and retry delay for the recommended lock under the user's workload. Missing if none were found. */
  readonly tuning?: Tuning;
}

export const scorecardFile = 'scorecard.json';

export interface ScorecardOptions extends Pick<LoadOptions, 'writeCode'> {
  readonly strategies: readonly string[];
  /** The locks that also go through the events. */
  readonly withEvents: readonly string[];
  /** Default: false */
  readonly hasOnlyEvents?: boolean;
  readonly faults: readonly Fault[];
  resolve: Resolve;
  readonly trials: number;
  readonly load: Load | null;
  /** The benchmark of recorded traffic, or of a load with thresholds. Default: none */
  readonly benchmark?: Plan | null;
  /** The scorecard's own folder. Each run gets a folder inside it. */
  readonly out: string;
  /** Stores finished tests, so that an interrupted run can resume. */
  readonly finished: FinishedTests;
  readonly startedAt: Date;
  readonly observer?: Observer;
  readonly signal: AbortSignal;
}

export function runScorecard(options: ScorecardOptions): Promise<Scorecard> {
  return withHeartbeat(options.observer ?? silent, (observer) => testLocks(options, observer));
}

async function testLocks(options: ScorecardOptions, observer: Observer): Promise<Scorecard> {
  const { strategies, faults, resolve, signal, finished, trials, load, benchmark } = options;
  const choices = choicesOf(options);
  if (strategies.length > 0) observer.phase('measuring the uncontended acquire time of each lock');
  const { measured, missing } = await measureFreeLocks(options, finished);
  // Update the guarantees of a user's lock from its test result. The guarantees determine which faults apply.
  const resolveTested: Resolve = (given) => {
    const plan = resolve(given);
    const test = measured.get(String(given['strategy']))?.lockTest;
    return test === undefined
      ? plan
      : {
          ...plan,
          strategies: plan.strategies.map((one) => ({
            ...one,
            claims: claimsOf(one, test),
            ...(test.leases && { leases: test.leases }),
          })),
        };
  };
  const searched = (strategy: string): readonly ScorecardCell[] => {
    const { lockTest } = measured.get(strategy) ?? {};
    return lockTest === undefined || bugsOf(lockTest).length > 0
      ? []
      : cellsOfSearch(resolve({ strategy }).strategies[0], lockTest);
  };
  const events = options.withEvents
    .flatMap((strategy) => eventTestsOf(strategy, { faults, resolve: resolveTested, trials }))
    .filter(({ strategy, event }) => !searched(strategy).some((cell) => cell.event === event));
  const evaluated = strategies.flatMap((strategy) => testsOf(strategy, choices, faults, resolveTested, trials));
  const tests = [...evaluated, ...events];
  const cells = new Map<Test, ScorecardCell>();
  for (const test of tests) {
    const why = missing.get(test.strategy);
    const cell =
      why === undefined
        ? (cellWithoutRun(test, measured.get(test.strategy)?.lockTest) ??
          finished.find<ScorecardCell>(finished.keyOf(test)))
        : emptyCell(test, why);
    // Use the current prediction, because a stored result may come from another version of lockbench.
    if (cell !== undefined) cells.set(test, { ...cell, prediction: test.prediction });
  }
  const lockTests = lockTestsOf([...measured.values()]);
  const underLoad = new Map<string, LoadResult>();
  for (const [strategy, { lockTest }] of measured) {
    if (load === null || signal.aborted || bugsOf(lockTest).length > 0) continue;
    observer.phase(`testing ${strategy} under your load`);
    underLoad.set(strategy, await tryLoad(strategy, { ...options, load, lockTests }));
  }
  const sound = [...measured].flatMap(([strategy, { lockTest }]) => (bugsOf(lockTest).length > 0 ? [] : strategy));
  const benchmarks = benchmark && (await benchmarkLocks(sound, benchmark, { ...options, lockTests }, observer));
  const withoutFault = (strategy: string): string | undefined =>
    [...cells].find(([test, cell]) => test.strategy === strategy && cell.breaksWithoutFault)?.[1].command;
  const placeholders = tests.map((test) => cells.get(test) ?? emptyCell(test, interrupted));
  const exactlyTimed = new Map<string, readonly ScorecardCell[]>();
  const rowOf = (strategy: string): ScorecardRow => {
    const [design] = resolve({ strategy }).strategies;
    const { topology, claims, backend } = design;
    const used = resolve({ strategy, ...setUpOf(design) });
    const { nodes, replicas } = used.strategies[0].topology;
    const { freeLockUs = null, lockTest } = measured.get(strategy) ?? {};
    const [why, breaksWithoutFault, loaded] = [missing.get(strategy), withoutFault(strategy), underLoad.get(strategy)];
    const benchmarked = benchmarks?.get(strategy);
    return {
      strategy,
      backend,
      ...(why === undefined ? {} : { missing: why }),
      servers: topology.nodes + topology.replicas,
      topology: topology.kind,
      ...(claims.isSharded === true && { isSharded: true }),
      setUp: { nodes, replicas, hasFsync: used.persistence === 'always' },
      hasTokens: claims.fences === true,
      hasMistake:
        !claims.expires || !claims.ownerRelease || bugsOf(lockTest).length > 0 || breaksWithoutFault !== undefined,
      freeLockUs,
      ...(lockTest === undefined ? {} : { lockTest }),
      ...(backend === 'postgres' && claims.lease === 'session' ? { endsWithSession: true } : {}),
      ...(breaksWithoutFault === undefined ? {} : { breaksWithoutFault }),
      ...(loaded === undefined ? {} : { underLoad: loaded }),
      ...(benchmarked && { benchmark: benchmarked }),
      cells: tests
        .filter((test) => test.strategy === strategy)
        .map((test) => cells.get(test) ?? placeholders[tests.indexOf(test)])
        .concat(searched(strategy), exactlyTimed.get(strategy) ?? []),
    };
  };
  const planned = strategies.map(rowOf);
  const schedule = new Schedule(observer, signal);
  const run = (test: Test, remark = ''): Promise<ScorecardCell> => {
    const rowTitle = titleOf(planned[strategies.indexOf(test.strategy)], placeholders[tests.indexOf(test)]);
    return schedule.run({
      test,
      title: `${test.strategy}, ${rowTitle}${remark}`,
      run: async () =>
        withoutFault(test.strategy) === undefined
          ? measureCell(test, { ...options, lockTests })
          : emptyCell(test, brokenAnyway),
    });
  };
  const keep = (test: Test, cell: ScorecardCell): ScorecardCell => {
    if (cell === cells.get(test)) return cell;
    cells.set(test, cell);
    // Do not store a test that could not run, so that a resumed run tries it again.
    if (cell.outcome !== 'not tested') finished.keep(finished.keyOf(test), cell);
    return cell;
  };
  const results = tests.map(async (test) => cells.get(test) ?? keep(test, await run(test)));
  const resultOf = (cell: ScorecardCell | undefined) => cell && results[placeholders.indexOf(cell)];
  const tools = { ...options, lockTests, observer, schedule, finished, resultOf };
  const mitigating = planned.map(async (row) =>
    options.withEvents.includes(row.strategy) ? testMitigations(row, tools) : [],
  );
  const [mitigations] = await Promise.all([Promise.all(mitigating), ...results]);
  for (const [test, cell] of cells) keep(test, await repeatedAlone(cell, () => run(test, ', repeated on its own')));
  for (const [strategy, { lockTest }] of measured) {
    if (!options.withEvents.includes(strategy) || bugsOf(lockTest).length > 0) continue;
    if (lockTest !== undefined) observer.phase(`testing ${strategy} with precisely timed faults`);
    exactlyTimed.set(strategy, await runEvents(resolve({ strategy }), lockTest, signal));
  }
  const withMitigations = (row: ScorecardRow, at: number): ScorecardRow =>
    mitigations[at].length === 0 || row.breaksWithoutFault !== undefined ? row : { ...row, cures: mitigations[at] };
  const tested = await withFsyncCost(strategies.map(rowOf).map(withMitigations), tools);
  const { rows, tuning } =
    load === null
      ? { rows: tested, tuning: null }
      : await confirmChoice(tested, { ...options, load, lockTests }, observer);
  return {
    schemaVersion: 1,
    startedAt: options.startedAt.toISOString(),
    trials,
    partial: signal.aborted,
    full: finished.file !== null,
    rows,
    ...(load === null ? {} : { load }),
    ...(benchmark && { benchmark: loadOfBenchmark(benchmark) }),
    ...(tuning === null ? {} : { tuning }),
  };
}

function choicesOf({ hasOnlyEvents, finished, faults }: ScorecardOptions): readonly (readonly string[])[] {
  if (hasOnlyEvents === true) return [['restart-empty']];
  return finished.file === null ? [...gatingFaults.values()] : faults.map(({ name }) => [name]);
}

/** Returns a placeholder result if the test makes no sense for the user's lock. Otherwise returns null. */
function cellWithoutRun(test: Test, lockTest: LockTest | undefined): ScorecardCell | null {
  if (bugsOf(lockTest).length > 0)
    return emptyCell(test, 'this lock has a mistake, which breaks it without any fault. Correct it first');
  const isElsewhere = lockTest?.findings.some(({ name }) => name === 'other-servers' || name === 'unused-servers');
  return isElsewhere === true && test.hitsServers
    ? { ...emptyCell(test, 'the lock does not use the servers that this fault hits'), outcome: 'not decided' }
    : null;
}
