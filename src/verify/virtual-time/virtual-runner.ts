/** Starts and manages the child processes and the Redis servers that run simulations. */
import type { CostScope } from './costs/costs.js';
import { RequestChild } from '../../user-code/child-process.js';
import { loadLimitMs } from '../../user-code/load-limit.js';
import { serverVariables } from '../../user-code/server-variables.js';
import type { Costs, Leak, LoadFigures, LoadTrial, StrategyPlan } from '../../contract/index.js';
import type { TestCaseOptions, TraceOptions } from '../findings/findings.js';
import type { TracedRun } from '../findings/traced-run.js';
import type { LockProfile } from '../test-cases/history.js';
import type { StrictRules } from '../test-cases/evaluate.js';
import type { Outcome } from '../test-cases/outcome.js';
import type { Runner } from '../findings/search.js';
import type { TestCase } from '../test-cases/test-case.js';
import type { Knowledge } from './runner.js';
import type { RunnerAnswer, RunnerRequest } from './runner-main.js';
import { shareCore } from './shared-core.js';
import { startVirtualServers, type VirtualServers } from './virtual-servers.js';
import { virtualUrls } from './world.js';
import type { Stalls } from './costs/stalls.js';
import type { Growth } from '../../contract/growth.js';
import { usualBackoff } from '../../contract/plan.js';
import { hasUsualDelays } from '../../rules/retry-name.js';

/**
 * Fallback timeout for requests to the child process, in case the lock hangs. Normally, a simulation ends much earlier,
 * because its number of events is limited.
 */
const limitMs = (): number => 180_000 + loadLimitMs();
/** The search looks at the results after this many test cases for each process, or for two if there is only one. */
const testCasesPerGroup = 25;

export interface VirtualSetup {
  readonly strategy: StrategyPlan;
  readonly signal: AbortSignal;
  /** Whether late grants and late writes count as failures of the lock. Default: neither counts */
  readonly strict?: StrictRules;
  /** Number of child processes that simulate in parallel, each with its own servers. Default: 1 */
  readonly cores?: number;
  /** Whether to start the servers with a preloaded library that sets their clock. Default: false */
  readonly hasPreloadedClock?: boolean;
}

type RunnerChild = RequestChild<RunnerRequest, RunnerAnswer>;

/** One child process that runs simulations, together with its Redis servers. */
class Seat {
  known: Knowledge | null = null;
  clients: Readonly<Record<string, string>> = {};
  #child: Promise<RunnerChild> | null = null;
  /** A process that has started, but has not loaded the lock yet. */
  #spare: RunnerChild | null = null;
  readonly #children = new Set<RunnerChild>();
  #freeCore: () => void = () => {};

  constructor(
    private readonly setup: VirtualSetup,
    readonly running: Promise<VirtualServers>,
  ) {}

  /** Starts a process for later use, because its start takes a while. */
  startSpare(): void {
    const { strategy, signal } = this.setup;
    if (this.#spare !== null || signal.aborted) return;
    const { nodes, replicas } = strategy.topology;
    const variables = serverVariables(strategy.env ?? [], strategy.topology, { urls: virtualUrls(nodes + replicas) });
    // Clears NODE_EXTRA_CA_CERTS, because loading certificates slows down the start and simulations do not use TLS.
    const env = { ...process.env, ...strategy.envValues, ...variables, TZ: 'UTC', NODE_EXTRA_CA_CERTS: '' };
    const main = new URL('./runner-main.js', import.meta.url);
    this.#spare = new RequestChild('the simulation', main, { env, quiet: true, flags: ['--experimental-vm-modules'] });
    this.#children.add(this.#spare);
  }

  async #open(strategy: StrategyPlan): Promise<RunnerChild> {
    const { signal, strict = {} } = this.setup;
    signal.throwIfAborted();
    this.startSpare();
    const child = this.#spare!;
    this.#spare = null;
    const { servers, redisVersion } = await this.running;
    const setup = { strategy, servers, serverVersion: redisVersion, strict, known: this.known };
    const opened = await child.ask({ kind: 'open', setup }, limitMs(), 'opened');
    if (this.known === null) ({ known: this.known, clients: this.clients } = opened);
    return child;
  }

  /** Returns the child process, and starts it if necessary. */
  process(): Promise<RunnerChild> {
    return (this.#child ??= this.#open(this.setup.strategy).then(async (child) => {
      this.#freeCore = await shareCore([child.pid, ...(await this.running).pids]);
      return child;
    }));
  }

  /** Calls `use` with a new process, which no earlier simulation can have affected. The usual process must be idle. */
  async inNewProcess<T>(use: (child: RunnerChild) => Promise<T>, strategy = this.setup.strategy): Promise<T> {
    const child = await this.#open(strategy);
    return use(child).finally(() => this.#end(child));
  }

  async runTestCases(testCases: readonly TestCase[], options: TestCaseOptions): Promise<readonly Outcome[]> {
    if (testCases.length === 0) return [];
    const child = await this.process();
    const { outcomes, isFull } = await child.ask({ kind: 'play', testCases, options }, limitMs(), 'played');
    if (isFull) {
      this.#child = null;
      this.#freeCore();
      await this.#end(child);
    }
    return [...outcomes, ...(await this.runTestCases(testCases.slice(outcomes.length), options))];
  }

  async #end(child: RunnerChild): Promise<void> {
    await child.kill();
    this.#children.delete(child);
  }

  async endProcesses(): Promise<void> {
    this.#freeCore();
    this.#freeCore = () => {};
    await Promise.all([...this.#children].map((child) => this.#end(child)));
  }
}

/**
 * Lets the waiters of a test case back off, unless the lock's name sets their delays. Each attempt is an injection point,
 * so polling would spend the search on identical ones, and change the step numbers of a stored `--story`.
 */
export function withBackoff(strategy: StrategyPlan): StrategyPlan {
  const { retry, label } = strategy;
  if (!hasUsualDelays(retry) || label.includes('retry=')) return strategy;
  return { ...strategy, retry: { ...retry, ...usualBackoff, limit: retry.limit } };
}

export class VirtualRunner implements Runner {
  readonly time = 'virtual';
  #redisVersion = '';
  readonly #stop = (): void => this.seats.forEach((seat) => void seat.endProcesses());

  private constructor(
    private readonly seats: Seat[],
    private readonly signal: AbortSignal,
    private readonly strategy: StrategyPlan,
  ) {
    signal.addEventListener('abort', this.#stop);
  }

  /** Starts the servers and detects how the lock behaves. Throws if the lock does not work or cannot be simulated. */
  static async open(given: VirtualSetup): Promise<VirtualRunner> {
    const setup = { ...given, strategy: withBackoff(given.strategy) };
    // Start the replicas as standalone servers. Replication is simulated by replaying the primary's writes.
    const { nodes, replicas } = setup.strategy.topology;
    const runner = new VirtualRunner([], setup.signal, setup.strategy);
    try {
      for (let count = setup.cores ?? 1; count > 0; count -= 1)
        runner.seats.push(new Seat(setup, startVirtualServers(nodes + replicas, setup.hasPreloadedClock)));
      for (const seat of runner.seats) seat.startSpare();
      const [{ redisVersion }] = await Promise.all([
        runner.#first.running,
        ...runner.seats.map((seat) => seat.running),
      ]);
      runner.#redisVersion = redisVersion;
      await runner.#first.process();
      for (const seat of runner.seats) seat.known = runner.known;
      return runner;
    } catch (error) {
      await runner.close();
      throw error;
    }
  }

  get #first(): Seat {
    return this.seats[0]!;
  }

  get known(): Knowledge {
    return this.#first.known!;
  }

  get facts(): LockProfile {
    return this.known.facts;
  }

  get groupSize(): number {
    return testCasesPerGroup * Math.max(2, this.seats.length);
  }

  /** Versions of the Redis clients and of the server. */
  get versions(): Readonly<Record<string, string>> {
    return { ...this.#first.clients, redis: this.#redisVersion };
  }

  canRun(): boolean {
    return true;
  }

  /** The processes get the test cases by turns, because neighbours take about the same time. */
  async runTestCases(testCases: readonly TestCase[], options: TestCaseOptions): Promise<readonly Outcome[]> {
    const { length } = this.seats;
    const finished = await Promise.all(
      this.seats.map((seat, turn) =>
        seat.runTestCases(
          testCases.filter((_, at) => at % length === turn),
          options,
        ),
      ),
    );
    return testCases.map((_, at) => finished[at % length]![Math.floor(at / length)]!);
  }

  expectProof(): void {
    this.#first.startSpare();
  }

  async trace(testCase: TestCase, options: TraceOptions): Promise<TracedRun> {
    const trace = async (child: RunnerChild): Promise<TracedRun> =>
      (await child.ask({ kind: 'tell', testCase, options }, limitMs(), 'told')).tracedRun;
    return options.isProof === true ? this.#first.inNewProcess(trace) : trace(await this.#first.process());
  }

  /** Measures the lock's round trips, commands and waiting times. */
  costs(scope: CostScope = 'all'): Promise<Costs> {
    return this.#first.inNewProcess(
      async (child) => (await child.ask({ kind: 'costs', scope }, limitMs(), 'costs')).costs,
    );
  }

  /** Measures only the two costs of stalls, which takes a fraction of the time of `costs`. */
  async stalls(): Promise<Stalls> {
    return (await (await this.#first.process()).ask({ kind: 'stalls' }, limitMs(), 'stalls')).stalls;
  }

  /** Counts how the lock's costs grow. */
  growth(only?: readonly string[]): Promise<Growth> {
    return this.#first.inNewProcess(
      async (child) => (await child.ask({ kind: 'growth', only }, limitMs(), 'growth')).growth,
    );
  }

  /**
   * Simulates a workload. Returns the measurements, or an error message if the jobs did not finish. Starts a new child
   * process, because the retry delay can only be set at startup.
   */
  load(trial: LoadTrial): Promise<LoadFigures | string> {
    const retry = { kind: 'uniform', minMs: trial.retryMs / 2, maxMs: 1.5 * trial.retryMs, limit: null } as const;
    return this.#first.inNewProcess(
      async (child) => (await child.ask({ kind: 'load', trial }, limitMs(), 'loaded')).figures,
      { ...this.strategy, retry },
    );
  }

  /** Returns the lock's resource leaks. Returns an empty list if the leak test did not finish. */
  async leaks(): Promise<readonly Leak[]> {
    const { leaks } = await (await this.#first.process()).ask({ kind: 'leaks' }, limitMs(), 'leaks');
    return typeof leaks === 'string' ? [] : leaks;
  }

  async close(): Promise<void> {
    this.signal.removeEventListener('abort', this.#stop);
    await Promise.all(
      this.seats.map((seat) =>
        seat.endProcesses().then(() =>
          seat.running.then(
            (servers) => servers.close(),
            () => {},
          ),
        ),
      ),
    );
  }
}
