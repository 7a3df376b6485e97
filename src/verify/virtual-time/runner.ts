/**
 * Runs test cases in virtual time. Nothing else may run in the same process, because the clocks of
 * Node.js are replaced.
 */
import { loadLimitMs } from '../../user-code/load-limit.js';
import { unshare, unsharedPackages } from '../../user-code/unshared-packages.js';
import { seededRandom } from '../../base/random.js';
import type { LockModule, StrategyPlan } from '../../contract/index.js';
import { changeOf, type FixPlan } from '../findings/fix.js';
import { keptText } from '../findings/describe.js';
import type { TestCaseOptions as Asked, TraceOptions } from '../findings/findings.js';
import { tracedRunOf, type TracedRun } from '../findings/traced-run.js';
import { refuseUnusable } from '../findings/unusable-lock.js';
import { TestCaseDriver } from '../test-cases/driver.js';
import { firstGuess, learn, listedAfterMs, probeTestCase, type Learned, type Probe } from '../test-cases/facts.js';
import { requestsOf, type TestCaseHistory, type LockProfile, type Waiter } from '../test-cases/history.js';
import type { StrictRules } from '../test-cases/evaluate.js';
import { hasBug, outcomeOf, type Outcome } from '../test-cases/outcome.js';
import type { StoredKey } from '../test-cases/history.js';
import { lockNames, type TestCase } from '../test-cases/test-case.js';
import { CostStage, type CostSetup } from './costs/cost-stage.js';
import { speedUpNodeRedis } from './node-redis-classes.js';
import { notSimulated } from './refusal.js';
import { clientFolders, watchClients } from './senders.js';
import { mostConnections, type ServerLink } from './server-link.js';
import { VirtualStage } from './virtual-stage.js';
import { SimProcess, type TimedEvent } from './virtual-time.js';
import { World } from './world.js';

export interface RunnerOptions {
  readonly strategy: StrategyPlan;
  readonly servers: readonly ServerLink[];
  /** Such as "Redis 7.0.15". Default: unknown */
  readonly serverVersion?: string;
  readonly strict: StrictRules;
  /** Loads a fresh copy of the lock's module, because simulated processes must not share module state. */
  load(): Promise<LockModule>;
  /** Returns a faster function for `load`, whose stack traces can have wrong lines. Null if there is none. */
  quickLoad?(): Promise<(() => Promise<LockModule>) | null>;
}

/** The detected behaviour of a lock. It is passed to later child processes, so that they can skip the detection. */
export interface Knowledge extends Learned {
  /**
   * True if the lock's module keeps state, such as a Redis client in a variable. It is then reloaded for each
   * simulation.
   */
  readonly isStateful: boolean;
  readonly database: string;
  readonly usedServers: readonly number[];
  /** The folders of the Redis clients that the lock loads. */
  readonly clientFolders: readonly string[];
  /** The packages that each simulated process loads for itself. */
  readonly unsharedPackages: readonly string[];
  /** True if `quickLoad` gives a lock that does the same as after a real import. */
  readonly loadsQuickly: boolean;
}

/**
 * Maximum length of one simulation, measured roughly in Redis commands.
 * - `usual`: the default limit.
 * - `waiting`: the limit while clients wait and no job runs.
 * - `impatient`: used instead of `waiting` if the option `isImpatient` is set.
 */
const mostWork = { usual: 30_000, waiting: 80_000, impatient: 3_000 } as const;
const eventsPerCommand = 3;
/** Loading the lock's module takes about as long as this many Redis commands. */
const workOfLoading = 20;
/** Number of event loop turns that a Redis client needs to open its connection. */
const turnsBeforePause = 4;
const mostLoadingTurns = 200;
const leakingCalls = 4;

interface FinishedRun {
  readonly history: TestCaseHistory;
  readonly stage: VirtualStage;
  readonly work: number;
}

interface TestCaseOptions {
  readonly isTraced?: boolean;
  readonly isImpatient?: boolean;
  readonly fixes?: readonly FixPlan[] | undefined;
  /** Marks the run as a probe, which only detects how the lock behaves. Called just before the run starts. */
  readonly onProbe?: (driver: TestCaseDriver) => void;
}

export class TestCaseRunner {
  readonly #world: World;
  /**
   * Cached copies of the lock's module, by the number of the simulated process. Missing copies are loaded on demand.
   */
  readonly #modules = new Map<number, LockModule>();
  #isStateful = false;
  /** Undefined until the module has been imported once. */
  #quickLoad: (() => Promise<LockModule>) | null | undefined = null;
  #hasImported = false;
  #facts!: LockProfile;
  /**
   * True if a simulation ended during a call to the lock. That call may have left state in an npm package, which can
   * affect later simulations.
   */
  #hasLeftovers = false;

  constructor(private readonly options: RunnerOptions) {
    this.#world = new World(options.servers);
  }

  /** Reports an uncaught error to the simulation. Returns false if no simulated code has caused it. */
  crashed(error: unknown, isRejection = false): boolean {
    return this.#world.crashed(error, isRejection);
  }

  /**
   * Detects how the lock behaves, unless `known` is given. Throws if the lock does not work at all. Call this method
   * first.
   */
  async prepare(known: Knowledge | null): Promise<Knowledge> {
    const knowledge = known ?? (await this.#learn());
    if (known !== null) watchClients(known.clientFolders);
    speedUpNodeRedis(knowledge.clientFolders);
    if (known?.loadsQuickly === true) this.#quickLoad = undefined;
    unshare(knowledge.unsharedPackages);
    this.#facts = knowledge.facts;
    this.#isStateful = knowledge.isStateful;
    for (const link of this.options.servers) link.watchedDatabase = knowledge.database;
    return knowledge;
  }

  async #learn(): Promise<Knowledge> {
    const { topology, claims } = this.options.strategy;
    const guess = firstGuess({ servers: topology.nodes, mayBeDown: 0, canExtend: false, runsJobs: false });
    const twoJobs = probeTestCase(guess.ttlMs, {}, { atMs: 300, once: true });
    const run = (): Promise<FinishedRun> => this.#run(twoJobs, guess, { onProbe() {} });
    const first = await run();
    speedUpNodeRedis(clientFolders());
    const countsOf = ({ history: { jobs, requests } }: FinishedRun): string =>
      [jobs.length, ...[1, 2].map((process) => requests.filter((one) => one.process === process).length)].join();
    this.#isStateful ||= countsOf(await run()) !== countsOf(first);
    const isUsed = (finished: FinishedRun): string => countsOf(finished).replaceAll(/,[1-9]\d*/g, ',some');
    if (this.#isStateful && isUsed(await run()) !== isUsed(first))
      throw notSimulated('a lock that keeps its Redis client in a package');
    const usual = countsOf(this.#isStateful ? await run() : first);
    this.#quickLoad = (await this.options.quickLoad?.()) ?? null;
    this.#modules.clear();
    if (this.#quickLoad !== null && countsOf(await run()) !== usual) this.#quickLoad = null;
    this.#modules.clear();
    watchClients(clientFolders());
    const lock = first.stage.lockOf(1);
    const usedServers = [...first.stage.used].toSorted((a, b) => a - b);
    const isQuorum = topology.kind === 'quorum' && usedServers.length === topology.nodes;
    const shard = claims.isSharded === true ? first.history.requests.at(0)?.server : undefined;
    const database = this.options.servers[shard ?? 0]!.database;
    for (const link of this.options.servers) link.watchedDatabase = database;
    const learned = await learn(
      {
        isVirtual: true,
        serverVersion: this.options.serverVersion ?? '',
        keptText,
        refuseUnusable: (history) => refuseUnusable(history, true),
        probe: (testCase, facts) => this.#probe(testCase, facts),
      },
      {
        servers: topology.nodes,
        mayBeDown: isQuorum ? claims.toleratesDown : 0,
        isSharded: claims.isSharded,
        runsJobs: lock !== undefined && 'withLock' in lock,
        canExtend: lock !== undefined && !('withLock' in lock) && lock.extend !== undefined,
        isLeaderElection: lock?.isLeaderElection === true,
      },
      this.options.strategy.explicitTtlMs,
    );
    return {
      ...learned,
      isStateful: this.#isStateful,
      database,
      usedServers,
      clientFolders: clientFolders(),
      unsharedPackages: unsharedPackages(),
      loadsQuickly: this.#quickLoad !== null,
    };
  }

  async #probe(testCase: TestCase, facts: LockProfile): Promise<Probe> {
    const world = this.#world;
    const keys: Record<'held' | 'left', readonly (readonly StoredKey[])[]> = { held: [], left: [] };
    const { history } = await this.#run(testCase, facts, {
      // Notes about the end of a single short job name their lines.
      isTraced: testCase.clients.length === 1 && testCase.clients[0]!.jobMs < testCase.ttlMs,
      onProbe(driver) {
        driver.onFirstJob = (moment) =>
          void world.time.schedule(listedAfterMs[moment], null, () => {
            keys[moment] = world.servers.slice(0, facts.servers).map((server) => server.keys());
          });
      },
    });
    return { history, name: lockNames[0], ...keys };
  }

  /**
   * Runs one test case. Returns null if state from an earlier test case may have affected the result. The caller
   * must then repeat the test case in a new process.
   */
  async runTestCase(testCase: TestCase, { isImpatient = false, fixes }: Asked): Promise<Outcome | null> {
    if (this.#quickLoad === undefined && this.#hasImported)
      this.#quickLoad = (await this.options.quickLoad?.()) ?? null;
    const hasLeftovers = this.#hasLeftovers;
    const run = async (): Promise<Outcome | null> => {
      const { history, work } = await this.#run(testCase, this.#facts, {
        isImpatient,
        fixes,
        isTraced: fixes !== undefined,
      });
      const isMute = ({ call, sinceMs }: Waiter): boolean =>
        requestsOf(history, call.process, sinceMs, Infinity).length === 0;
      if (hasLeftovers && history.waiters.some(isMute)) return null;
      const outcome = outcomeOf(testCase, history, this.options.strict, work);
      if (hasBug(outcome)) this.#modules.clear();
      return outcome;
    };
    const hasOldModules = fixes === undefined && !this.#isStateful && this.#modules.size > 0;
    const outcome = await run();
    if (!hasOldModules || outcome === null || !hasBug(outcome)) return outcome;
    // Repeats the test case with freshly loaded modules, because state from an earlier test case may have caused the
    // failure.
    const again = await run();
    if (again?.suspects[0]?.rule !== outcome.suspects[0]!.rule) this.#isStateful = true;
    return again;
  }

  /** Prepares the quick copies of the lock's module. They need one real import first. */
  async prepareQuickLoad(): Promise<void> {
    if (this.#quickLoad !== undefined) return;
    await CostStage.run(this.costSetup, { seed: 1, mostEvents: 10_000 }, (stage) => stage.start());
    this.#quickLoad = (await this.options.quickLoad?.()) ?? null;
  }

  /** Returns the setup for the round-trip, leak and load measurements. */
  get costSetup(): CostSetup {
    const forget = (isClean: boolean): void => {
      this.#modules.clear();
      this.#hasLeftovers ||= !isClean;
    };
    this.#modules.clear();
    Error.stackTraceLimit = 40;
    const load = (process: SimProcess, mayBeQuick: boolean): Promise<LockModule> => this.#load(process, mayBeQuick);
    return { world: this.#world, facts: this.#facts, load, forget };
  }

  async trace(testCase: TestCase, { hasContrast }: TraceOptions): Promise<TracedRun> {
    const { strict, strategy } = this.options;
    const runTestCase = async (one: TestCase, facts = this.#facts): Promise<TestCaseHistory> =>
      (await this.#run(one, facts, { isTraced: true })).history;
    const tracedRun = await tracedRunOf(testCase, await runTestCase(testCase), {
      strict,
      lockFile: strategy.file,
      userTtlMs: strategy.explicitTtlMs,
      ...(hasContrast && { runTestCase }),
    });
    this.#modules.clear();
    return tracedRun;
  }

  async #run(
    testCase: TestCase,
    facts: LockProfile,
    { isTraced = false, isImpatient = false, fixes, onProbe }: TestCaseOptions,
  ): Promise<FinishedRun> {
    const world = this.#world;
    world.reset(seededRandom(testCase.seed, 'network'));
    // A livelock needs all processes to ask from the start. A reused module can hold back, by a time from its last run.
    const isBusy = testCase.faults.some(({ kind }) => kind === 'busy-processes');
    if (this.#isStateful || isTraced || isBusy) this.#modules.clear();
    // To name a line, a stack trace must reach from a socket through the Redis client. Short ones are much faster.
    Error.stackTraceLimit = isTraced || onProbe !== undefined ? 40 : 6;
    let loads = 0;
    const load = async (process: SimProcess): Promise<LockModule> => {
      // Count the loading cost only for stateful modules, which are always reloaded. For cached modules, the cost would
      // depend on earlier test cases.
      loads += Number(this.#isStateful);
      return this.#modules.get(process.number) ?? this.#load(process, !isTraced);
    };
    const stage: VirtualStage = new VirtualStage({
      world,
      testCase,
      deciding: facts.servers,
      keys: facts.keys,
      isTraced,
      load,
      ...(fixes && { changeOf: (request) => changeOf(fixes, driver.history, request, world.time.nowMs) }),
    });
    const driver: TestCaseDriver = new TestCaseDriver(testCase, facts, stage, onProbe !== undefined);
    const work = (): number => Math.round(world.time.steps / eventsPerCommand) + loads * workOfLoading;
    const limit = isImpatient ? mostWork.impatient : mostWork.usual;
    const isTooLong = (): boolean =>
      work() > limit &&
      (driver.idleMs > 3 * facts.leaseMs ? isImpatient || work() > mostWork.waiting : work() > mostWork.usual);
    // If the lock leaks connections, end the test case before the connection limit is reached. A lock that reaches the
    // limit in its first calls gets an error instead.
    const isFull = (): boolean =>
      driver.history.calls.length > leakingCalls &&
      world.servers.some(({ sockets }) => sockets.size > 0.9 * mostConnections);
    stage.listen(driver);
    onProbe?.(driver);
    driver.begin();
    await world.run(() => driver.isOver || isTooLong() || isFull());
    driver.end(true);
    if (isTraced) driver.history.leftKeys = world.servers[0]!.keys();
    await world.end();
    const { history } = driver;
    // Discards the module if a call is still pending, because the call can leave state behind, such as an entry in a
    // list of held locks.
    for (const { process, returnedMs } of history.calls) if (returnedMs === Infinity) this.#modules.delete(process);
    for (const { process } of history.deaths) this.#modules.delete(process);
    this.#hasLeftovers ||= history.calls.some(({ returnedMs }) => returnedMs === Infinity);
    return { history, stage, work: work() };
  }

  async #load(process: SimProcess, mayBeQuick = false): Promise<LockModule> {
    const { time, servers, globals } = this.#world;
    const hasSocket = (): boolean => servers.some(({ sockets }) => [...sockets].some(({ owner }) => owner === process));
    // While the module loads, fire its timers immediately. Stop when it opens a connection. Loading must take no
    // virtual time, so that cached and fresh modules give the same result.
    const hurry = (turn: number): TimedEvent =>
      time.schedule(0, null, () => {
        if (hasSocket() || turn > mostLoadingTurns) return;
        if (turn % turnsBeforePause === 0) time.hurry(process, loadLimitMs() - 1);
        hurrying = hurry(turn + 1);
      });
    let hurrying = hurry(1);
    globals.begin(process.number);
    const loading = mayBeQuick && this.#quickLoad != null ? this.#quickLoad() : this.options.load();
    const module = await loading.finally(() => (hurrying.isCancelled = true));
    this.#hasImported = true;
    if (hasSocket() || time.hasEventsOf(process)) this.#isStateful = true;
    else this.#modules.set(process.number, module);
    return module;
  }
}
