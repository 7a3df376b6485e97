/**
 * Runs a benchmark: starts the servers, measures the locks in turn, checks the recorded lock operations, and summarises
 * the results.
 */
import { existsSync } from 'node:fs';
import {
  LockbenchError,
  exitCodes,
  type Addresses,
  type Environment,
  type ErrorTable,
  type LoadShape,
  type Plan,
  type Result,
  type RunResult,
  type StrategyPlan,
  type Workload,
} from '../../contract/index.js';
import { wallClock, yieldTurn } from '../../base/clock.js';
import { faultWithTarget, planWithEarlierNames } from '../../base/earlier-names.js';
import { withHeartbeat } from '../../base/heartbeat.js';
import { silent, type Observer } from '../../base/observer.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { seededRandom, shuffled } from '../../base/random.js';
import { keysOfRun, leftoverKeys } from '../../base/run-keys.js';
import { explainSystemError } from '../../base/system-errors.js';
import { ServerHosts } from '../../backends/open-servers.js';
import { unlessForbidden } from '../../servers/admin-commands.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { faultsOf, refuseForeignServers } from '../../faults/shared/fault-needs.js';
import { mergeErrorTables, noErrors } from '../record/error-kinds.js';
import type { RoundData } from '../record/round.js';
import { RunStore } from '../record/run-folder.js';
import type { Machines } from '../machines/machines.js';
import { killWorkers, startWorkers } from '../worker/start-workers.js';
import { runGeneration, type LockUnderTest } from './by-turns.js';
import type { CollectedRound, ServersAfterRun } from './collect.js';
import type { Ending } from './conclude.js';
import type { MeasuredRound } from './measure.js';
import { testOwnLocks, withTest, type LockTests } from './own-locks.js';
import { planFor, type BenchmarkContext } from './round-spec.js';
import { RunClock } from './run-clock.js';
import { withoutUnusedServers } from './unused-servers.js';
import { placeLocks, provisionAll, type ServersInUse } from './servers-in-use.js';
import { stepsOf, type SubjectSteps } from './subject-steps.js';
import { windowOf, UncontendedResults } from './window.js';
import { lockLabelOf, runsOfPlan } from '../../rules/failover-runs.js';
import { allRoundsOf, noRounds, withRound, type LockRounds } from './lock-rounds.js';
import { testApps, type AppTests } from './app-tests.js';
import { backendsOfApp } from '../../rules/subject.js';
import { isTempFolderInMemory } from '../../base/temp-folder.js';

export interface RunOptions {
  /** Path of the folder in which a new folder for this run is created. */
  readonly out: string;
  readonly observer?: Observer;
  /** Warnings about the options, which the result must keep. Default: none */
  readonly warnings?: readonly string[];
  /** Aborting this signal ends the run early. The results so far are kept. */
  readonly signal?: AbortSignal;
  /** Addresses of the user's own servers. They can contain passwords, which are never written to the results. */
  readonly external?: Addresses<NodeEndpoint>;
  /** The other machines that run the workers. Default: the workers run on this machine */
  readonly machines?: Machines | null;
  /** Results of earlier correctness tests of the user's locks. These locks are not tested again. Default: none */
  readonly lockTests?: LockTests;
  /** The same for application tests. Default: none */
  readonly appTests?: AppTests;
  /** Returns the exit code for a run that was interrupted, for example with Ctrl+C. Default: 130 */
  readonly interruptedExitCode?: () => number;
}

export interface BenchmarkOptions extends RunOptions {
  /**
   * Whether to repeat the benchmark for a short time without any lock. This shows whether the checks would detect a
   * broken lock. Default: true
   */
  readonly control?: boolean;
  /** Whether to search a lock file for bugs before it is measured. Default: true */
  readonly searches?: boolean;
  /** Name of the run's folder in `out`. Default: its start time, lock and seed */
  readonly folderName?: string;
  /** Changes the result before it is stored. */
  readonly amend?: Ending['amend'];
  /** Gets what each lock wrote to stderr, by its label. The result omits it, because logs can contain secrets. */
  readonly onLogLines?: (lines: ReadonlyMap<string, ErrorTable>) => void;
}

/**
 * Runs the benchmark and returns the result, even if the run was interrupted. Throws a LockbenchError if nothing could
 * be measured.
 */
export async function runBenchmark(given: Plan, options: BenchmarkOptions): Promise<Result> {
  const observer = options.observer ?? silent;
  const startedAt = wallClock();
  const warnings = [...(options.warnings ?? [])];
  const warn = (text: string): void => {
    warnings.push(text);
    observer.note(text);
  };
  const { out, folderName } = options;
  const store =
    folderName === undefined ? RunStore.create(out, given, startedAt, warn) : RunStore.inside(out, folderName, warn);
  store.writeJson('plan.json', planWithEarlierNames(given));
  const keys = keysOfRun(given.strategies, given.keyPrefix);
  const context: BenchmarkContext = {
    plan: { ...given, strategies: runsOfPlan(given), keyPrefix: keys.keyPrefix },
    store,
    observer,
    signal: options.signal ?? new AbortController().signal,
    workload: await loadPlugin<Workload>('workload', given.workload),
    shape: await loadPlugin<LoadShape>('load shape', given.load),
    faults: await faultsOf(given),
    machines: options.machines ?? null,
  };
  const { servers: kind, image, persistence, postgresPersistence } = given;
  const external = options.external ?? given.external;
  const settings = { kind, image, persistence, postgresPersistence, ...keys, note: warn, external, clients: given };
  const hosts = new ServerHosts(settings);
  if (postgresPersistence !== undefined && isTempFolderInMemory())
    warn('the temporary folder is in memory, so fsync costs PostgreSQL nothing. Set TMPDIR to a folder on a disk');
  const subject = stepsOf(context);
  const benchmark = new Benchmark(context, hosts, subject, options);
  let failure: LockbenchError | null = null;
  try {
    await benchmark.run();
  } catch (cause) {
    // Ctrl-C also kills child processes, which causes errors. Yield to the event loop first, so that the signal handler
    // can mark the run as aborted.
    await yieldTurn();
    if (!context.signal.aborted) {
      const error = explainSystemError(cause);
      if (benchmark.isEmpty) store.discard();
      if (benchmark.isEmpty || !(error instanceof LockbenchError)) throw error;
      failure = error;
      warn(`the run ended early: ${error.message}`);
    }
  } finally {
    await hosts.close();
  }
  if (existsSync(store.logFile)) observer.note(`the output of your ${subject.noun} is in ${store.logFile}`);
  options.onLogLines?.(benchmark.logLines);
  // Writes the plan again, because the folder may have been renamed or deleted since the start.
  store.writeJson('plan.json', planWithEarlierNames(given));
  const { conclude } = await lateModules();
  return conclude(context, benchmark, {
    startedAt,
    warnings,
    amend: options.amend,
    failure,
    endedEarly: benchmark.endedEarly,
    control: (options.control ?? true) && subject.recordsHolders,
    interruptedExitCode: options.interruptedExitCode?.() ?? exitCodes.interrupted,
  });
}

/** Loads modules that are needed only after the measurement. Loading them earlier would delay the measurement. */
async function lateModules() {
  const [concluding, collecting] = await Promise.all([import('./conclude.js'), import('./collect.js')]);
  return { ...concluding, ...collecting };
}

/** Lock implementations that are measured alternately on the same servers. */
interface Group {
  readonly strategies: readonly StrategyPlan[];
  /** Number of this repetition of the benchmark (`--repeat`), starting at 1. */
  readonly repeat: number;
}

/**
 * Runs all measurements and collects their results. The maps are keyed by lock name, such as
 * `redlock@fanout=sequential`.
 */
class Benchmark {
  readonly evaluated = new Map<string, LockRounds>();
  readonly free = new Map<string, UncontendedResults>();
  readonly warmups = new Map<string, NonNullable<RunResult['warmup']>>();
  readonly logLines = new Map<string, ErrorTable>();
  readonly serversOf = new Map<string, Environment['servers']>();
  /** Versions of the client libraries, by library name. Example: `{ ioredis: '5.4.1' }` */
  readonly clients: Record<string, string> = {};
  /** Explains why `--abort-on-fail` has ended the run early. Null if it has not. */
  endedEarly: string | null = null;
  lockTests: LockTests;
  appTests: AppTests;
  readonly #clock: RunClock;
  #reachedLimit = false;

  constructor(
    private readonly context: BenchmarkContext,
    private readonly hosts: ServerHosts,
    private readonly subject: SubjectSteps,
    private readonly options: BenchmarkOptions,
  ) {
    this.lockTests = options.lockTests ?? new Map();
    this.appTests = options.appTests ?? new Map();
    this.#clock = new RunClock(context.plan);
  }

  get isEmpty(): boolean {
    return this.evaluated.size === 0 && this.free.size === 0;
  }

  async run(): Promise<void> {
    const { plan, signal, observer, faults } = this.context;
    const opened = this.hosts.all(plan.strategies).then((all) => refuseForeignServers(all, faults, 'zonesMs' in plan));
    // Prevent an unhandled rejection. `opened` is awaited later, but it can fail before that.
    opened.catch(() => {});
    if (plan.comparesApps === true) {
      // A missing server must be reported before the simulation, which would only call each file untested.
      await Promise.all(backendsOfApp(plan.strategies[0]).map((backend) => this.hosts.hostFor(backend)));
      this.appTests = await withHeartbeat(observer, (beating) => testApps(plan, this.appTests, beating, signal));
    }
    const groups = groupsOf(plan, this.appTests);
    for (const [at, group] of groups.entries()) {
      if (signal.aborted) return;
      await this.#measure(group, opened);
      this.endedEarly = signal.aborted ? null : await this.#whyHopeless(group, groups.slice(at + 1));
      if (this.endedEarly === null) continue;
      observer.note(this.endedEarly);
      return;
    }
  }

  /**
   * Starts the workers and servers for a group of locks, and measures the locks.
   * @param opened Resolves when the servers can be started. The workers do not wait for this promise.
   */
  async #measure({ strategies, repeat }: Group, opened: Promise<void>): Promise<void> {
    const { plan, faults, signal, observer, machines } = this.context;
    const labels = strategies.map(({ label }) => label).join(', ');
    const earlyEnd = plan.abortOnFail ? await import('./early-end.js') : null;
    const rounds = new Map(strategies.map(({ label }) => [label, [] as MeasuredRound[]]));
    let startedWorkers = strategies.map((strategy) =>
      startWorkers(planFor(plan, plan.measurements[0].name, strategy), strategy, machines),
    );
    let servers: ServersInUse | null = null;
    let locksUnderTest: readonly LockUnderTest[] = [];
    try {
      await opened;
      if (signal.aborted) return;
      const needed = this.subject.serversText(strategies, this.hosts);
      if (needed !== '') observer.phase(`${labels}: ${needed}`);
      servers = await provisionAll(this.hosts, strategies, faults, plan.zonesMs);
      const placed = await placeLocks(plan, strategies, servers, faults);
      locksUnderTest = placed;
      if (signal.aborted) return;
      const prepared = await this.subject.prepare(placed[0], servers);
      if (this.options.searches !== false)
        this.lockTests = await withHeartbeat(observer, (beating) =>
          testOwnLocks(plan, placed, this.lockTests, beating, signal),
        );
      locksUnderTest = placed.map((one) => ({
        ...one,
        strategy: { ...withTest(one.strategy, this.lockTests), ...prepared },
      }));
      const isLong = plan.operations === null && plan.durationMs >= longRunMs;
      if (isLong) observer.event?.(`writing per-second metrics to ${this.context.store.where}/seconds.csv`);
      this.#clock.finished('setup');
      observer.phase(`${labels}: measuring`);
      for (let generation = 0; generation < plan.generations && !signal.aborted; generation += 1) {
        const started = startedWorkers;
        startedWorkers = [];
        await runGeneration({
          ...this.context,
          clock: this.#clock,
          locksUnderTest,
          startedWorkers: started.length > 0 ? started : null,
          repeat,
          generation,
          doubleGrantLimit: (strategy) =>
            earlyEnd?.doubleGrantLimit(plan, strategy, allRoundsOf(this.evaluated.get(strategy.label) ?? noRounds)) ??
            Infinity,
          onWarmup: ({ strategy: { label } }, ms, isSteady) => {
            const { longestMs = 0, count = 0, unsteady = 0 } = this.warmups.get(label) ?? {};
            this.warmups.set(label, {
              longestMs: Math.max(longestMs, ms),
              count: count + 1,
              unsteady: unsteady + Number(!isSteady && !signal.aborted),
            });
          },
          onLightLoad: ({ strategy }, histogram) => this.free.get(strategy.label)?.lightLoads.push(histogram),
          onRound: ({ strategy }, round) => {
            this.#reachedLimit ||= round.measured.reachedLimit;
            // Locks rightly complain in the late-release phase.
            if (round.spec.measurement !== 'late') this.#addLogLines(strategy, round);
            if (round.spec.historyFolder !== null) rounds.get(strategy.label)!.push(round);
            else this.#addFree(strategy, (repeat - 1) * plan.generations + generation, round);
          },
        });
      }
    } finally {
      await Promise.all(startedWorkers.map(killWorkers));
      try {
        // Collect the finished measurements, even if a later measurement has failed.
        if (servers !== null) await this.#collect(locksUnderTest, rounds, servers);
      } finally {
        await Promise.all(locksUnderTest.map(({ serverLinks }) => serverLinks.close()));
        await servers?.stop();
        this.subject.close();
      }
    }
  }

  #addLogLines({ label }: StrategyPlan, { measured }: MeasuredRound): void {
    const tables = measured.reports.map((report) => report.logLines);
    this.logLines.set(label, mergeErrorTables([this.logLines.get(label) ?? noErrors, ...tables]));
  }

  #addFree({ label }: StrategyPlan, generation: number, round: MeasuredRound): void {
    const window = windowOf(round);
    if (this.context.signal.aborted && (window.result.locks === 0 || window.result.windowMs < leastFreeMs)) return;
    const free = this.free.get(label) ?? new UncontendedResults();
    this.free.set(label, free);
    free.add(generation, window, round.incidents);
    free.errorTables.push(round.errorTable);
  }

  /**
   * Reads the lock operations that the workers recorded, and checks them for errors, such as two holders of the same
   * lock.
   */
  async #collect(
    locksUnderTest: readonly LockUnderTest[],
    rounds: ReadonlyMap<string, readonly MeasuredRound[]>,
    { all, second }: ServersInUse,
  ): Promise<void> {
    this.context.observer.phase('collecting the records');
    const { collect } = await lateModules();
    const disturbed = await Promise.all(all.map((servers) => servers.disturbances()));
    const disturbances = disturbed.flatMap(({ changes }) => changes);
    const failovers = disturbed.flatMap((one) => one.failovers ?? []);
    const doubts = [...failovers, ...disturbed.flatMap((one) => one.doubts)];
    for (const { strategy, servers, keyPrefix } of locksUnderTest) {
      const test = this.lockTests.get(lockLabelOf(strategy));
      const measured = rounds.get(strategy.label)!.map((round) => ({
        ...round,
        incidents: [...round.incidents, ...failovers],
        measured: {
          ...round.measured,
          faults: withoutUnusedServers(round.measured.faults, strategy, servers, test),
        },
      }));
      const found =
        strategy.topology.kind === 'none' || this.subject.keepsData || failovers.length > 0
          ? null
          : await unlessForbidden(servers.keysLeft(keyPrefix));
      const keysLeft = found === null ? null : leftoverKeys(found, strategy.redisKeys);
      const hasWaiters = measured.some((round) => round.measured.reports.some(({ stillWaiting }) => stillWaiting > 0));
      const unreachable = await servers.unreachable();
      this.serversOf.set(strategy.label, [...servers.servers, ...(second?.servers.servers ?? [])]);
      for (const round of measured) {
        // Keys that the lock left on the servers are counted only once, after the last measurement. Clients that
        // have stopped while a zone or the primary was lost could not remove their keys there.
        const left: ServersAfterRun = {
          keysLeft: round === measured.at(-1) && round.afterFault === undefined && !strategy.failover ? keysLeft : null,
          hasWaiters,
          unreachable,
          disturbances,
          doubts,
        };
        await this.#evaluate(strategy, collect(round, left));
      }
    }
  }

  async #evaluate(strategy: StrategyPlan, data: CollectedRound): Promise<void> {
    const { store } = this.context;
    const { evaluateRound } = await lateModules();
    const { clientOptions } = data.round;
    // Check the records first. On a full disk, `store.write` below moves the results folder, which changes the paths of
    // the record files.
    if (!hasJustBegun(data.round)) {
      const earlier = this.evaluated.get(strategy.label) ?? noRounds;
      this.evaluated.set(strategy.label, withRound(earlier, await evaluateRound(this.context, strategy, data)));
    }
    const folder = `history/${data.folder}`;
    data.kept.forEach((bytes, i) => store.write(`${folder}/kept-${String(i).padStart(3, '0')}.chunk`, bytes));
    const { history } = data.round;
    store.writeJson(`${folder}/round.json`, {
      ...data.round,
      history: { ...history, faults: history.faults.map(faultWithTarget) },
    });
    const { library, version } = clientOptions;
    if (typeof library === 'string' && typeof version === 'string') this.clients[library] = version;
  }

  async #whyHopeless({ strategies }: Group, remaining: readonly Group[]): Promise<string | null> {
    // With a rising request rate, a failed threshold stops only that lock. The other locks are still measured.
    if (this.context.plan.rampToHz !== undefined) return null;
    if (!this.context.plan.abortOnFail || (remaining.length === 0 && !this.#reachedLimit)) return null;
    const [{ resultOf }, { whyHopeless }] = await Promise.all([lateModules(), import('./early-end.js')]);
    const rounds = remaining.flatMap((group) => group.strategies.map(({ label }) => ({ label, repeat: group.repeat })));
    for (const strategy of strategies)
      for (const resultSoFar of resultOf(this.context, this, strategy, null)) {
        const why = whyHopeless(this.context.plan, strategy, resultSoFar, rounds);
        if (why !== null) return why;
      }
    return null;
  }
}

/** For runs of at least this length in ms, lockbench prints the path of `seconds.csv`, so that users can monitor it. */
const longRunMs = 30_000;

/** Minimum length in ms of a measurement without contention. A shorter one is discarded if the run was interrupted. */
const leastFreeMs = 100;
const leastBusyMs = 1000;

function hasJustBegun({ interrupted, measured, history: { windowNs } }: RoundData['round']): boolean {
  return interrupted && measured.grants === 0 && (windowNs[1] - windowNs[0]) / 1e6 < leastBusyMs;
}

/**
 * Normally, all strategies are measured together on the same servers. With faults, each strategy is measured alone,
 * because a fault would also affect the others. So is each application test, which needs its own data, and whose
 * background work would slow down the others.
 */
function groupsOf(
  { seed, strategies, repeat: repeats, faults, comparesApps }: Plan,
  tests: AppTests,
): readonly Group[] {
  // A file that cannot be simulated may not load at all. It goes first, so that the run then fails at once.
  const isUntested = ({ label }: StrategyPlan): number => Number(tests.get(label)?.whyUntested != null);
  return Array.from({ length: repeats }, (_, at) => at + 1).flatMap((repeat) => {
    if (faults.length === 0 && comparesApps !== true) return [{ strategies, repeat }];
    const order = repeats > 1 ? shuffled(strategies, seededRandom(seed, `order of round ${repeat}`)) : strategies;
    const checked = repeat === 1 ? order.toSorted((a, b) => isUntested(b) - isUntested(a)) : order;
    return checked.map((strategy) => ({ strategies: [strategy], repeat }));
  });
}
