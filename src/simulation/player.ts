/** Plays stories in this process. Must be the only user of the process, because it replaces the clocks of Node.js. */
import { hideSecrets } from '../base/passwords.js';
import {
  isBreak,
  LockbenchError,
  type LockModule,
  type ModuleLock,
  type PaymentChoice,
  type PaymentStory,
  type Simulation,
  type Story,
  type StoryMistake,
  type Trouble,
} from '../contract/index.js';
import { seededRandom } from '../base/random.js';
import { CronJob } from './cron-job.js';
import { LockState } from './lock-state.js';
import type { ServerLink } from './server-link.js';
import { Payment } from './payment.js';
import { notSimulated } from './refusal.js';
import { SingleJob } from './single-job.js';
import { PlayedStory, wholeStory, type StoredLock, type StoryShape } from './story.js';
import { SimProcess } from './virtual-time.js';
import { virtualUrls, World } from './world.js';

export interface PlayerOptions {
  readonly servers: readonly ServerLink[];
  /** True if all servers except the first one are its replicas. */
  readonly hasReplicas: boolean;
  /** Each story has the next trouble in this list. */
  readonly troubles: readonly Trouble[];
  /** Loads the lock again, because processes share no modules. */
  load(random: () => number): Promise<LockModule>;
  /** Returns the line of the user's file in a stack trace. Null if there is none. */
  lineOf(error: Error): number | null;
}

const seeds = 2 ** 32;

export interface StoryRequest {
  readonly number: number;
  /** Default: the whole story */
  readonly shape?: StoryShape;
}

/** Facts about the lock that the player finds out before the first story. */
export type LockHabits = Pick<Simulation, 'runsCronJobsTwice' | 'staysAfterFailedJob'>;

type Processes = readonly [SimProcess, SimProcess];

interface Playable {
  readonly isOver: boolean;
  begin(): void;
}

export class StoryPlayer {
  readonly #world: World;
  /** One copy of the lock file for each process, by its number. The next story loads the missing ones. */
  readonly #modules = new Map<number, LockModule>();
  /** True if each story needs new copies, because the file keeps something, such as a client in a variable of its module. */
  #isStateful = false;
  /** Minor mistakes that a new copy of the lock file has confirmed. Later stories with them are not played twice. */
  readonly #knownNotes = new Set<StoryMistake>();
  #stored: StoredLock = { lockKey: null, leaseMs: 0, isReleased: false, renews: false };

  constructor(private readonly options: PlayerOptions) {
    this.#world = new World(options.servers);
  }

  /** See `World.crashed`. */
  crashed(error: unknown, hasLeftEvents: boolean): boolean {
    return this.#world.crashed(error, hasLeftEvents);
  }

  /** Finds out how the lock works. Throws if it does not work at all. Call this method before all others. */
  async prepare(): Promise<LockHabits> {
    const first = await this.#playCronJob();
    if (first.runs === 0) throw this.#neverGranted(first.error);
    const isSame = ({ runs, senders }: CronJob): boolean => runs === first.runs && senders.size === first.senders.size;
    this.#isStateful ||= !isSame(await this.#playCronJob());
    if (this.#isStateful && !isSame(await this.#playCronJob()))
      throw notSimulated('a lock that keeps its Redis client in a global variable or in a package');
    const { lockKey, leaseMs, isReleased } = first;
    const { hasKeptLease: renews } = await this.#playSingleJob(lockKey, 1.5 * leaseMs, false);
    const { hasLeftLock } = await this.#playSingleJob(lockKey, 0, true);
    this.#stored = { lockKey, leaseMs, isReleased, renews };
    return { runsCronJobsTwice: first.runs > 1, staysAfterFailedJob: isReleased && hasLeftLock };
  }

  async #playSingleJob(lockKey: string | null, durationMs: number, fails: boolean): Promise<SingleJob> {
    const [process] = await this.#begin(0, wholeStory);
    const { time, servers } = this.#world;
    const state = new LockState(time, this.options.hasReplicas ? servers.slice(0, 1) : servers, lockKey);
    const job = new SingleJob({ time, state, process, durationMs, fails, open: (one) => this.#open(one) });
    this.#world.onCrash = () => {};
    await this.#playToEnd(job);
    this.#modules.delete(process.number);
    return job;
  }

  #neverGranted(error: unknown): LockbenchError {
    const line = error instanceof Error ? this.options.lineOf(error) : null;
    const cause = `: ${hideSecrets(String(error))}${line === null ? '' : ` (line ${line})`}`;
    return new LockbenchError(
      'BAD_PLUGIN',
      `no client got the lock in virtual time, although it was free${error === null ? '' : cause}`,
      'acquire must return the lock, or withLock must run its job. If the lock needs more servers, add --nodes or --topology.',
    );
  }

  async #playCronJob(): Promise<CronJob> {
    const processes = await this.#begin(0, wholeStory);
    const { time, servers } = this.#world;
    const job = new CronJob(time, servers, processes, (process) => this.#open(process));
    this.#world.onCrash = (_, error) => void (job.error ??= error);
    await this.#playToEnd(job);
    return job;
  }

  async pay(choice: PaymentChoice): Promise<PaymentStory> {
    const processes = await this.#begin(0, wholeStory);
    const { time, servers } = this.#world;
    const payment = new Payment({
      choice,
      time,
      servers,
      hasReplicas: this.options.hasReplicas,
      processes,
      lockKey: this.#stored.lockKey,
      random: () => this.#world.random(),
      open: (process) => this.#open(process),
    });
    await this.#playToEnd(payment);
    return { paid: payment.paid, hasRefusal: payment.hasRefusal, scene: payment.scene.scene() };
  }

  /** `isTold`: whether the result has the events of the story. */
  async play(request: StoryRequest, isTold: boolean): Promise<Story> {
    if (isTold) this.#modules.clear();
    const hasNewModules = this.#isStateful || this.#modules.size === 0;
    const story = await this.#play(request, isTold);
    if (story.mistake === null || hasNewModules || this.#knownNotes.has(story.mistake)) return story;
    // An earlier story may have caused the mistake.
    const again = await this.#play(request, isTold);
    if (again.mistake !== story.mistake) this.#isStateful = true;
    else if (!isBreak(story)) this.#knownNotes.add(story.mistake);
    return again;
  }

  async #play({ number, shape = wholeStory }: StoryRequest, isTold: boolean): Promise<Story> {
    const { troubles, lineOf, hasReplicas } = this.options;
    const trouble = troubles[number % troubles.length]!;
    const processes = await this.#begin(number, shape);
    const { time, servers } = this.#world;
    const story = new PlayedStory({
      shape,
      time,
      servers,
      hasReplicas,
      trouble,
      processes,
      random: () => this.#world.random(),
      open: (process) => this.#open(process),
      ...this.#stored,
      lineOf,
      isTold,
    });
    this.#world.onCrash = (process, error) => story.crashed(process, error);
    await this.#playToEnd(story, () => story.end());
    const { mistake, narrator } = story;
    const { refusedWrites } = story.holders;
    // A call that has not returned can leave something in the module, such as an entry in a list of held locks.
    for (const process of processes)
      if (mistake !== null || !story.hasFinished(process)) this.#modules.delete(process.number);
    return {
      number,
      trouble,
      mistake,
      ...(refusedWrites === 0 ? {} : { refusedWrites }),
      ...(mistake === 'overlap' && narrator?.cause != null ? { cause: narrator.cause } : {}),
      events: narrator?.events ?? [],
      ...(narrator === null ? {} : { drawing: narrator.drawing }),
    };
  }

  async #begin(number: number, { variant }: StoryShape): Promise<Processes> {
    const world = this.#world;
    const processes = [new SimProcess(1), new SimProcess(2)] as const;
    world.reset(seededRandom(0, 'load'));
    if (this.options.hasReplicas) world.servers[0]!.replicas = world.servers.length - 1;
    if (this.#isStateful) this.#modules.clear();
    for (const process of processes) if (!this.#modules.has(process.number)) await this.#loadModule(process);
    // The random numbers have a seed of 32 bits.
    world.seed(
      seededRandom(number % seeds, `story${Math.floor(number / seeds) || ''}${variant === 0 ? '' : `/${variant}`}`),
    );
    return processes;
  }

  async #playToEnd(story: Playable, judge = (): void => {}): Promise<void> {
    story.begin();
    await this.#world.run(() => story.isOver);
    judge();
    await this.#world.end();
  }

  async #loadModule(process: SimProcess): Promise<void> {
    const world = this.#world;
    world.onCrash = () => {};
    // Loading has its own random numbers, so that a story is the same with new and with old copies of the lock file.
    world.seed(seededRandom(process.number, 'load'));
    // Time passes if the file waits for its connection while it is loaded.
    const loading = world.time.runIn(process, () => this.options.load(() => world.random()));
    this.#modules.set(process.number, await world.settled(loading));
    if (!world.time.isIdle || world.servers.some(({ sockets }) => sockets.size > 0)) this.#isStateful = true;
  }

  #open(process: SimProcess): ModuleLock | Promise<ModuleLock> {
    return this.#modules.get(process.number)!({ urls: virtualUrls(this.options.servers.length) });
  }
}
