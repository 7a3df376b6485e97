/** Starts and manages the child processes and the Redis servers that run simulations. */
import { RequestChild } from '../../base/child-process.js';
import { loadLimitMs } from '../../base/user-code/load-limit.js';
import { serverVariables } from '../../base/user-code/server-variables.js';
import type {
  Costs,
  Leak,
  LoadFigures,
  LoadTrial,
  PaymentChoice,
  PaymentStory,
  StrategyPlan,
} from '../../contract/index.js';
import type { LockFacts } from '../stories/history.js';
import type { StrictRules } from '../stories/judge.js';
import type { Outcome, Telling } from '../stories/outcome.js';
import type { Runner } from '../stories/search.js';
import type { StoryPlan } from '../stories/story.js';
import type { Knowledge } from './runner.js';
import type { RunnerAnswer, RunnerRequest } from './runner-main.js';
import { shareCore } from './shared-core.js';
import { startVirtualServers, type VirtualServers } from './virtual-servers.js';
import { virtualUrls } from './world.js';

/**
 * Fallback timeout for requests to the child process, in case the lock hangs. Normally, a simulation ends much earlier,
 * because its number of events is limited.
 */
const limitMs = (): number => 180_000 + loadLimitMs();
const storiesPerGroup = 25;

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

/** One child process that runs simulations, together with its Redis servers. */
class Seat {
  known: Knowledge | null = null;
  clients: Readonly<Record<string, string>> = {};
  #child: RequestChild<RunnerRequest, RunnerAnswer> | null = null;
  #freeCore: () => void = () => {};

  constructor(
    private readonly setup: VirtualSetup,
    readonly running: VirtualServers,
  ) {}

  /** Returns the child process, and starts it if necessary. */
  async process(strategy = this.setup.strategy): Promise<RequestChild<RunnerRequest, RunnerAnswer>> {
    const { signal, strict = {} } = this.setup;
    signal.throwIfAborted();
    if (this.#child !== null) return this.#child;
    const { servers, pids } = this.running;
    const variables = serverVariables(strategy.env ?? [], strategy.topology, virtualUrls(servers.length));
    // Clears NODE_EXTRA_CA_CERTS, because loading certificates slows down the start and simulations do not use TLS.
    const env = { ...process.env, ...variables, TZ: 'UTC', NODE_EXTRA_CA_CERTS: '' };
    const main = new URL('./runner-main.js', import.meta.url);
    const child = (this.#child = new RequestChild<RunnerRequest, RunnerAnswer>('the simulation', main, {
      env,
      quiet: true,
    }));
    const opened = await child.ask(
      {
        kind: 'open',
        setup: { strategy, servers, strict, known: this.known },
      },
      limitMs(),
      'opened',
    );
    if (this.known === null) ({ known: this.known, clients: this.clients } = opened);
    this.#freeCore = await shareCore([child.pid, ...pids]);
    return child;
  }

  async play(stories: readonly StoryPlan[], isImpatient: boolean): Promise<readonly Outcome[]> {
    if (stories.length === 0) return [];
    const { outcomes, isFull } = await (
      await this.process()
    ).ask({ kind: 'play', stories, isImpatient }, limitMs(), 'played');
    if (isFull) await this.endProcess();
    return [...outcomes, ...(await this.play(stories.slice(outcomes.length), isImpatient))];
  }

  async endProcess(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    this.#freeCore();
    this.#freeCore = () => {};
    await child?.kill();
  }
}

export class VirtualRunner implements Runner {
  readonly time = 'virtual';
  readonly #stop = (): void => this.seats.forEach((seat) => void seat.endProcess());

  private constructor(
    private readonly seats: Seat[],
    private readonly signal: AbortSignal,
    private readonly strategy: StrategyPlan,
  ) {
    signal.addEventListener('abort', this.#stop);
  }

  /** Starts the servers and detects how the lock behaves. Throws if the lock does not work or cannot be simulated. */
  static async open(setup: VirtualSetup): Promise<VirtualRunner> {
    // Start the replicas as standalone servers. Replication is simulated by replaying the primary's writes.
    const { nodes, replicas } = setup.strategy.topology;
    const runner = new VirtualRunner([], setup.signal, setup.strategy);
    try {
      for (let count = setup.cores ?? 1; count > 0; count -= 1)
        runner.seats.push(new Seat(setup, await startVirtualServers(nodes + replicas, setup.hasPreloadedClock)));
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

  get facts(): LockFacts {
    return this.known.facts;
  }

  get groupSize(): number {
    return storiesPerGroup * this.seats.length;
  }

  /** Versions of the Redis clients and of the server. */
  get versions(): Readonly<Record<string, string>> {
    return { ...this.#first.clients, redis: this.#first.running.redisVersion };
  }

  canPlay(): boolean {
    return true;
  }

  async play(stories: readonly StoryPlan[], isImpatient: boolean): Promise<readonly Outcome[]> {
    const size = Math.ceil(stories.length / this.seats.length);
    return (
      await Promise.all(this.seats.map((seat, at) => seat.play(stories.slice(at * size, (at + 1) * size), isImpatient)))
    ).flat();
  }

  async tell(story: StoryPlan, isProof: boolean): Promise<Telling> {
    if (isProof) await this.#first.endProcess();
    return (await (await this.#first.process()).ask({ kind: 'tell', story }, limitMs(), 'told')).telling;
  }

  /**
   * Measures the lock's round trips, commands and waiting times. Uses a new child process, so that earlier simulations
   * cannot affect the result.
   */
  async costs(): Promise<Costs> {
    await this.#first.endProcess();
    const child = await this.#first.process();
    const { costs } = await child.ask({ kind: 'costs' }, limitMs(), 'costs');
    await this.#first.endProcess();
    return costs;
  }

  /**
   * Simulates a workload. Returns the measurements, or an error message if the jobs did not finish. Starts a new child
   * process, because the retry delay can only be set at startup.
   */
  async load(trial: LoadTrial): Promise<LoadFigures | string> {
    const retry = { kind: 'uniform', minMs: trial.retryMs / 2, maxMs: 1.5 * trial.retryMs, limit: null } as const;
    await this.#first.endProcess();
    const child = await this.#first.process({ ...this.strategy, retry });
    const { figures } = await child.ask({ kind: 'load', trial }, limitMs(), 'loaded');
    await this.#first.endProcess();
    return figures;
  }

  /** Returns the lock's resource leaks. Returns an empty list if the leak test did not finish. */
  async leaks(): Promise<readonly Leak[]> {
    const { leaks } = await (await this.#first.process()).ask({ kind: 'leaks' }, limitMs(), 'leaks');
    return typeof leaks === 'string' ? [] : leaks;
  }

  /** Runs the demonstration scenario in which two workers try to charge the same bill. */
  async pay(choice: PaymentChoice): Promise<PaymentStory> {
    return (await (await this.#first.process()).ask({ kind: 'pay', choice }, limitMs(), 'paid')).story;
  }

  async close(): Promise<void> {
    this.signal.removeEventListener('abort', this.#stop);
    await Promise.all(this.seats.map((seat) => seat.endProcess().then(() => seat.running.close())));
  }
}
