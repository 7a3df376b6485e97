/** Plays stories in real time, for locks that cannot run in virtual time. Many stories run at the same time. */
import { delay, nowMs, watchStalls } from '../base/clock.js';
import { addressOf } from '../base/connections.js';
import type { LockbenchError } from '../contract/index.js';
import { Director, processesOf } from '../stories/director.js';
import { knowsExtend, learn, listedAfterMs, longestRealLeaseMs, type Learned, type Probe } from '../stories/facts.js';
import { faultKinds } from '../stories/faults.js';
import type { History, LockFacts } from '../stories/history.js';
import { outcomeOf, tellingOf, type Outcome, type Telling } from '../stories/outcome.js';
import type { Player } from '../stories/search.js';
import { lockNames, type StoryPlan } from '../stories/story.js';
import { ClientProcess, type ClientSetup } from './client-process.js';
import { LockKeys } from './lock-keys.js';
import type { Opened } from './protocol.js';
import { RealStage } from './real-stage.js';

export interface RealSetup extends Pick<ClientSetup, 'strategy' | 'endpoints'> {
  /** Begins the names of all locks. */
  readonly keyPrefix: string;
  readonly signal: AbortSignal;
}

const storiesAtOnce = 8;
/** Faults last at most this time in ms. Some need longer to show that a client waits in vain. */
const longestFaultMs: Readonly<Record<string, number>> = {
  usual: 3_500,
  'silent-connection': 10_500,
  'minority-down': 8_000,
};
/** Faults that need no relay. */
const ofProcess = /^(die|pause|.*-clock)$/;

export class RealPlayer implements Player {
  readonly time = 'real';
  readonly groupSize = Infinity;
  learned!: Learned;
  /** The first process, which shows where the lock connects. */
  first!: Opened;
  readonly #all = new Set<ClientProcess>();
  readonly #spare: ClientProcess[] = [];
  /** The processes that all stories use for clients without faults, by their number. */
  readonly #shared = new Map<number, ClientProcess>();
  readonly #running = new Set<Director>();
  readonly #histories = new WeakMap<StoryPlan, History>();
  readonly #hasRelays: boolean;
  #refusal: LockbenchError | null = null;
  #names = 0;
  readonly #stop = (): void => {
    for (const director of this.#running) director.end(true);
    for (const client of this.#all) void client.kill();
  };
  // The relays stand still together with this process.
  readonly #stopWatching = watchStalls((fromMs) => {
    for (const { parts } of this.#all)
      for (const { listener, process } of parts) listener.stalled(process, fromMs, nowMs());
  });

  constructor(
    private readonly setup: RealSetup,
    private readonly keys: LockKeys,
  ) {
    const { strategy, endpoints, signal } = setup;
    // Clients of sentinels and clusters learn the real addresses, and a relay cannot read TLS.
    this.#hasRelays = ['single', 'quorum'].includes(strategy.topology.kind) && endpoints.every(({ tls }) => !tls);
    signal.addEventListener('abort', this.#stop);
  }

  /** Finds out how the lock works. Throws if it does not work at all. Call this method before all others. */
  async prepare(): Promise<void> {
    const { topology, claims } = this.setup.strategy;
    this.#spare.push(this.#start(), this.#start());
    this.first = await this.#checked(this.#spare[0]!.opened);
    const { runsJobs, canExtend } = this.first;
    const servers = topology.kind === 'quorum' ? topology.nodes : 1;
    const mayBeDown = servers > 1 && this.usedServers?.length === servers ? claims.toleratesDown : 0;
    const prober = { isVirtual: false, probe: (story: StoryPlan, facts: LockFacts) => this.#probe(story, facts) };
    const isProgram = this.setup.strategy.file!.startsWith('exec:');
    const learned = await learn(prober, { servers, mayBeDown, runsJobs, canExtend: canExtend && !isProgram });
    this.learned = learned;
    if (isProgram && (await knowsExtend(prober, learned)))
      this.learned = {
        ...learned,
        facts: { ...learned.facts, canExtend: true },
        notes: learned.notes.filter(({ name }) => name !== 'no-renewal'),
      };
  }

  get facts(): LockFacts {
    return this.learned.facts;
  }

  /** Numbers of the servers that the lock uses. Null if unknown. */
  get usedServers(): readonly number[] | null {
    const { connected, hasUnseenCode } = this.first;
    const isUsed = (at: number): boolean =>
      this.#hasRelays
        ? [...this.#all].some(({ relays }) => relays[at]?.isUsed)
        : connected.includes(addressOf(this.setup.endpoints[at]!));
    const used = [...this.setup.endpoints.keys()].filter(isUsed);
    return hasUnseenCode && !this.#hasRelays && used.length < this.setup.strategy.topology.nodes ? null : used;
  }

  canPlay({ clients, faults }: StoryPlan): boolean {
    const { leaseMs } = this.facts;
    const isProgram = this.setup.strategy.file!.startsWith('exec:');
    const reachesServers = this.#hasRelays && this.usedServers?.length !== 0;
    const isPossible = ({ kind }: StoryPlan['faults'][number]): boolean =>
      (reachesServers || ofProcess.test(kind)) &&
      !(isProgram && kind.endsWith('-clock')) &&
      (leaseMs <= longestRealLeaseMs || !/^(pause|late-|outage$)/.test(kind));
    const longestMs = leaseMs > longestRealLeaseMs ? longestRealLeaseMs : 60_000;
    return faults.every(isPossible) && clients.every(({ atMs, jobMs }) => atMs + jobMs < longestMs);
  }

  async play(stories: readonly StoryPlan[]): Promise<readonly Outcome[]> {
    const outcomes: Outcome[] = [];
    const longestFirst = [...stories.entries()].toSorted(
      ([, a], [, b]) => (this.#fitted(b).faults[0]?.forMs ?? 0) - (this.#fitted(a).faults[0]?.forMs ?? 0),
    );
    const work = async (): Promise<void> => {
      for (let next = longestFirst.shift(); next !== undefined; next = longestFirst.shift()) {
        const [at, story] = next;
        const history = await this.#play(this.#fitted(story), this.facts, false);
        this.#histories.set(story, history);
        outcomes[at] = outcomeOf(story, history, {}, 0);
      }
    };
    await Promise.all(Array.from({ length: storiesAtOnce }, work));
    return outcomes;
  }

  async tell(story: StoryPlan, isProof: boolean): Promise<Telling> {
    const history =
      (isProof ? undefined : this.#histories.get(story)) ?? (await this.#play(this.#fitted(story), this.facts, true));
    return tellingOf(story, history, {}, null);
  }

  async close(): Promise<void> {
    this.setup.signal.removeEventListener('abort', this.#stop);
    this.#stopWatching();
    this.#stop();
    await Promise.all([...this.#all].map((client) => client.kill()));
  }

  /** Shortens long jobs and faults to a few seconds. */
  #fitted(story: StoryPlan): StoryPlan {
    const limitOf = (kind: string): number =>
      kind.endsWith('-clock') ? Infinity : (longestFaultMs[kind] ?? longestFaultMs['usual']!);
    return {
      ...story,
      clients: story.clients.map((client) => ({ ...client, jobMs: Math.min(client.jobMs, 3 * this.facts.leaseMs) })),
      faults: story.faults.map((fault) => ({ ...fault, forMs: Math.min(fault.forMs, limitOf(fault.kind)) })),
    };
  }

  async #probe(story: StoryPlan, facts: LockFacts): Promise<Probe> {
    const lists: Record<string, Promise<Probe['held']>> = {};
    const history = await this.#play(story, facts, true, (director, prefix) => {
      director.onFirstJob = (moment) => {
        const dueMs = nowMs() + listedAfterMs[moment];
        // The lists must look as if they were made in time, and with the usual lock name.
        lists[moment] = delay(listedAfterMs[moment]).then(async () =>
          (await this.keys.find(prefix + lockNames[0])).map((keys) =>
            keys.map(({ name, endMs }) => ({
              name: name.replace(prefix, ''),
              expiresInMs: endMs === Infinity ? null : endMs - dueMs,
            })),
          ),
        );
      };
    });
    return { history, name: lockNames[0], held: (await lists['held']) ?? [], left: (await lists['left']) ?? [] };
  }

  /** `isAlone`: set to share no process with other stories. */
  async #play(
    story: StoryPlan,
    facts: LockFacts,
    isAlone: boolean,
    onProbe?: (director: Director, prefix: string) => void,
  ): Promise<History> {
    const hitsAll = story.faults.some(({ kind }) => faultKinds[kind]!.needs === 'all-processes');
    const hit = [
      1,
      ...story.faults.map(({ process }) => process),
      ...story.clients.flatMap(({ process, end }) => (end === 'dies' ? process : [])),
    ];
    const numbers = onProbe === undefined ? processesOf(story) : story.clients.map(({ process }) => process);
    const processes = new Map(
      numbers.map((number) => [
        number,
        isAlone || hitsAll || hit.includes(number) ? this.#take() : this.#sharedOne(number),
      ]),
    );
    await this.#checked(Promise.all([...processes.values()].map(({ opened }) => opened)));
    const prefix = `${this.setup.keyPrefix}test${(this.#names += 1)}-`;
    const stage = new RealStage(processes, prefix);
    const director = new Director(story, facts, stage, onProbe !== undefined);
    onProbe?.(director, prefix);
    this.#running.add(director);
    await this.#checked(stage.play(director, facts, this.keys).finally(() => this.#running.delete(director)));
    const { calls, faults } = director.history;
    for (const [number, client] of processes) {
      if (client.isShared) continue;
      const isClean =
        faults.length === 0 &&
        !client.hasEnded &&
        calls.every(({ process, returnedMs }) => process !== number || returnedMs < Infinity);
      if (isClean) this.#spare.push(client);
      else void client.kill();
    }
    return director.history;
  }

  /** Lets a refusal or an interruption come before all other errors and results. */
  async #checked<T>(work: Promise<T>): Promise<T> {
    await work.catch(() => {});
    if (this.#refusal !== null) throw this.#refusal;
    this.setup.signal.throwIfAborted();
    return work;
  }

  #take(): ClientProcess {
    return this.#spare.shift() ?? this.#start();
  }

  #sharedOne(number: number): ClientProcess {
    if (this.#shared.get(number)?.hasEnded !== false)
      this.#shared.set(number, Object.assign(this.#take(), { isShared: true }));
    return this.#shared.get(number)!;
  }

  #start(): ClientProcess {
    if (this.#refusal !== null) throw this.#refusal;
    this.setup.signal.throwIfAborted();
    const onRefusal = (error: LockbenchError): void => {
      this.#refusal ??= error;
      this.#stop();
    };
    const client = new ClientProcess(
      { ...this.setup, hasRelays: this.#hasRelays, onRefusal },
      `${this.setup.keyPrefix}test${(this.#names += 1)}-start`,
    );
    this.#all.add(client);
    return client;
  }
}
