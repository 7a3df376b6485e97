/** Plays stories in this process. Must be the only user of the process, because it replaces the clocks of Node.js. */
import { loadLimitMs } from '../../base/user-code/load-limit.js';
import { seededRandom } from '../../base/random.js';
import { isMistakeName } from '../../contract/finding-names.js';
import type { LockModule, PaymentChoice, PaymentStory, StrategyPlan } from '../../contract/index.js';
import { Director } from '../stories/director.js';
import { firstGuess, learn, listedAfterMs, probeStory, type Learned, type Probe } from '../stories/facts.js';
import { requestsOf, type History, type LockFacts, type Waiter } from '../stories/history.js';
import type { StrictRules } from '../stories/judge.js';
import { outcomeOf, tellingOf, type Outcome, type Telling } from '../stories/outcome.js';
import type { StoredKey } from '../stories/stage.js';
import { lockNames, type StoryPlan } from '../stories/story.js';
import type { CostSetup } from './costs/cost-stage.js';
import { Payment } from './payment.js';
import { notSimulated } from './refusal.js';
import { usualConnections, type ServerLink } from './server-link.js';
import { VirtualStage } from './virtual-stage.js';
import { SimProcess, type TimedEvent } from './virtual-time.js';
import { virtualUrls, World } from './world.js';

export interface RunnerOptions {
  readonly strategy: StrategyPlan;
  readonly servers: readonly ServerLink[];
  readonly strict: StrictRules;
  /** Loads the lock again, because processes share no modules. */
  load(): Promise<LockModule>;
}

/** Everything that a runner has found out about a lock. A later runner need not find it out again. */
export interface Knowledge extends Learned {
  /** True if each story needs new copies of the lock file, because the file keeps something, such as a client in a variable. */
  readonly isStateful: boolean;
  /** The Redis database of the lock. */
  readonly database: string;
  readonly usedServers: readonly number[];
}

/** Limits for the work of one story: in general, while clients wait for a lock that nobody uses, and in a hurry. */
const mostWork = { usual: 30_000, waiting: 80_000, impatient: 3_000 } as const;
const eventsPerCommand = 3;
/** Loading a small file takes as long as this number of commands. */
const workOfLoading = 20;
/** A client connects within this number of turns of the event loop. */
const turnsBeforePause = 4;
const mostLoadingTurns = 200;
const leakingCalls = 4;

interface Played {
  readonly history: History;
  readonly stage: VirtualStage;
  readonly work: number;
}

interface PlayOptions {
  readonly isTold?: boolean;
  readonly isImpatient?: boolean;
  /** Receives the director of a probe before its story begins. */
  readonly onProbe?: (director: Director) => void;
}

export class StoryRunner {
  readonly #world: World;
  /** One copy of the lock file for each process, by its number. The next story loads the missing ones. */
  readonly #modules = new Map<number, LockModule>();
  #isStateful = false;
  #facts!: LockFacts;
  /** True if a process has ended in the middle of a call. It may have left something in a package, which all stories share. */
  #hasLeftovers = false;

  constructor(private readonly options: RunnerOptions) {
    this.#world = new World(options.servers);
  }

  /** See `World.crashed`. */
  crashed(error: unknown): boolean {
    return this.#world.crashed(error);
  }

  /** Finds out how the lock works. Throws if it does not work at all. Call this method before all others. */
  async prepare(known: Knowledge | null): Promise<Knowledge> {
    const knowledge = known ?? (await this.#learn());
    this.#facts = knowledge.facts;
    this.#isStateful = knowledge.isStateful;
    for (const link of this.options.servers) link.watchedDatabase = knowledge.database;
    return knowledge;
  }

  async #learn(): Promise<Knowledge> {
    const { topology, claims } = this.options.strategy;
    const guess = firstGuess({ servers: topology.nodes, mayBeDown: 0, canExtend: false, runsJobs: false });
    const twoJobs = probeStory(guess.ttlMs, {}, { atMs: 300, once: true });
    const play = (): Promise<Played> => this.#play(twoJobs, guess, { onProbe() {} });
    const first = await play();
    const countsOf = ({ history: { jobs, requests } }: Played): string =>
      [jobs.length, ...[1, 2].map((process) => requests.filter((one) => one.process === process).length)].join();
    this.#isStateful ||= countsOf(await play()) !== countsOf(first);
    const isUsed = (played: Played): string => countsOf(played).replaceAll(/,[1-9]\d*/g, ',some');
    if (this.#isStateful && isUsed(await play()) !== isUsed(first))
      throw notSimulated('a lock that keeps its Redis client in a package');
    const lock = first.stage.lockOf(1);
    const usedServers = [...first.stage.used].toSorted((a, b) => a - b);
    const isQuorum = topology.kind === 'quorum' && usedServers.length === topology.nodes;
    const database = this.options.servers[0]!.database;
    for (const link of this.options.servers) link.watchedDatabase = database;
    const learned = await learn(
      { isVirtual: true, probe: (story, facts) => this.#probe(story, facts) },
      {
        servers: topology.nodes,
        mayBeDown: isQuorum ? claims.toleratesDown : 0,
        runsJobs: lock !== undefined && 'withLock' in lock,
        canExtend: lock !== undefined && !('withLock' in lock) && lock.extend !== undefined,
      },
    );
    return { ...learned, isStateful: this.#isStateful, database, usedServers };
  }

  async #probe(story: StoryPlan, facts: LockFacts): Promise<Probe> {
    const world = this.#world;
    const keys: Record<'held' | 'left', readonly (readonly StoredKey[])[]> = { held: [], left: [] };
    const { history } = await this.#play(story, facts, {
      onProbe(director) {
        director.onFirstJob = (moment) =>
          void world.time.schedule(listedAfterMs[moment], null, () => {
            keys[moment] = world.servers.slice(0, facts.servers).map((server) => server.keys());
          });
      },
    });
    return { history, name: lockNames[0], ...keys };
  }

  /** Returns null if an earlier story may have disturbed this one. A new process must then play it. */
  async play(story: StoryPlan, isImpatient: boolean): Promise<Outcome | null> {
    const hasLeftovers = this.#hasLeftovers;
    const play = async (): Promise<Outcome | null> => {
      const { history, work } = await this.#play(story, this.#facts, { isImpatient });
      const isMute = ({ call, sinceMs }: Waiter): boolean =>
        requestsOf(history, call.process, sinceMs, Infinity).length === 0;
      if (hasLeftovers && history.waiters.some(isMute)) return null;
      const outcome = outcomeOf(story, history, this.options.strict, work);
      if (outcome.names.some(isMistakeName)) this.#modules.clear();
      return outcome;
    };
    const hasOldModules = !this.#isStateful && this.#modules.size > 0;
    const outcome = await play();
    if (!hasOldModules || outcome?.names.some(isMistakeName) !== true) return outcome;
    // An earlier story may have caused the mistake.
    const again = await play();
    if (again?.names[0] !== outcome.names[0]) this.#isStateful = true;
    return again;
  }

  /** The parts that the measurement of costs needs. */
  get costSetup(): CostSetup {
    const forget = (isClean: boolean): void => {
      if (this.#isStateful || !isClean) this.#modules.clear();
      this.#hasLeftovers ||= !isClean;
    };
    forget(true);
    const load = async (process: SimProcess): Promise<LockModule> =>
      this.#modules.get(process.number) ?? this.#load(process);
    return { world: this.#world, facts: this.#facts, load, forget };
  }

  async tell(story: StoryPlan): Promise<Telling> {
    this.#modules.clear();
    const { history } = await this.#play(story, this.#facts, { isTold: true });
    this.#modules.clear();
    return tellingOf(story, history, this.options.strict, this.options.strategy.file);
  }

  async #play(
    story: StoryPlan,
    facts: LockFacts,
    { isTold = false, isImpatient = false, onProbe }: PlayOptions,
  ): Promise<Played> {
    const world = this.#world;
    world.reset(seededRandom(story.seed, 'network'));
    if (this.#isStateful) this.#modules.clear();
    let loads = 0;
    const load = async (process: SimProcess): Promise<LockModule> => {
      // Only a file that keeps something counts, because others are loaded at different times in different searches.
      loads += Number(this.#isStateful);
      return this.#modules.get(process.number) ?? this.#load(process);
    };
    const stage = new VirtualStage({ world, story, deciding: facts.servers, keys: facts.keys, isTold, load });
    const director = new Director(story, facts, stage, onProbe !== undefined);
    const work = (): number => Math.round(world.time.steps / eventsPerCommand) + loads * workOfLoading;
    const limit = isImpatient ? mostWork.impatient : mostWork.usual;
    const isTooLong = (): boolean =>
      work() > limit &&
      (director.idleMs > 3 * facts.leaseMs ? isImpatient || work() > mostWork.waiting : work() > mostWork.usual);
    // A lock that leaks connections uses them up in a long story. A lock that needs too many from its start is refused.
    const isFull = (): boolean =>
      director.history.calls.length > leakingCalls &&
      world.servers.some(({ sockets }) => sockets.size > usualConnections - 3);
    stage.listen(director);
    onProbe?.(director);
    director.begin();
    await world.run(() => director.isOver || isTooLong() || isFull());
    director.end(true);
    await world.end();
    const { history } = director;
    // A call that has not returned can leave something in the module, such as an entry in a list of held locks.
    for (const { process, returnedMs } of history.calls) if (returnedMs === Infinity) this.#modules.delete(process);
    for (const { process } of history.deaths) this.#modules.delete(process);
    this.#hasLeftovers ||= history.calls.some(({ returnedMs }) => returnedMs === Infinity);
    return { history, stage, work: work() };
  }

  async #load(process: SimProcess): Promise<LockModule> {
    const { time, servers, globals } = this.#world;
    const hasSocket = (): boolean => servers.some(({ sockets }) => [...sockets].some(({ owner }) => owner === process));
    // A story must be the same with a copy that is already loaded, so the pauses of a file end at once until it connects.
    const hurry = (turn: number): TimedEvent =>
      time.schedule(0, null, () => {
        if (hasSocket() || turn > mostLoadingTurns) return;
        if (turn % turnsBeforePause === 0) time.hurry(process, loadLimitMs() - 1);
        hurrying = hurry(turn + 1);
      });
    let hurrying = hurry(1);
    globals.begin(process.number);
    const module = await this.options.load().finally(() => (hurrying.isCancelled = true));
    if (hasSocket() || time.hasEventsOf(process)) this.#isStateful = true;
    else this.#modules.set(process.number, module);
    return module;
  }

  async pay(choice: PaymentChoice): Promise<PaymentStory> {
    const world = this.#world;
    const hasReplicas = world.servers.length > this.#facts.servers;
    world.reset(seededRandom(0, 'story'));
    const { time, servers } = world;
    if (hasReplicas) servers[0]!.replicas = servers.length - 1;
    const module = await this.options.load();
    const payment = new Payment({
      choice,
      time,
      servers,
      hasReplicas,
      processes: [new SimProcess(1), new SimProcess(2)],
      lockKey: this.#facts.keys[0] ?? null,
      random: () => world.random(),
      open: () => module({ urls: virtualUrls(servers.length) }),
    });
    payment.begin();
    await world.run(() => payment.isOver);
    await world.end();
    return { paid: payment.paid, hasRefusal: payment.hasRefusal, scene: payment.scene.scene() };
  }
}
