/**
 * The virtual-time environment for one test case. It applies faults, and reports the actions of clients and servers
 * to a listener.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { whyNoLock } from '../../user-code/lock-file.js';
import { seededRandom } from '../../base/random.js';
import { errorOf } from '../../user-code/user-code.js';
import type { LockModule, ModuleLock } from '../../contract/index.js';
import type { Change } from '../findings/fix.js';
import { runCall } from '../test-cases/call.js';
import { crashOf } from '../test-cases/crash.js';
import type { Request, Sender } from '../test-cases/history.js';
import type { ServerFaults, Stage, StageListener } from '../test-cases/stage.js';
import { lockNames, type TestCase } from '../test-cases/test-case.js';
import { isGreeting } from './command-kinds.js';
import type { Network } from './network.js';
import { Senders } from './senders.js';
import { SimProcess } from './virtual-time.js';
import { virtualUrls, type World } from './world.js';
import { unlessGeneric, callerIn } from '../../user-code/generic-wrapper.js';

export interface StageSetup {
  readonly world: World;
  readonly testCase: TestCase;
  /** Number of servers that grant the lock. Any further servers are replicas of the first one. */
  readonly deciding: number;
  /** The Redis key to observe for each lock name. Null if the lock has no fixed key. */
  readonly keys: readonly (string | null)[];
  /** Whether to record which client and which source line sends each command. This is slow. */
  readonly isTraced: boolean;
  /** Returns how a request is changed to try a fix. Default: no request is changed */
  readonly changeOf?: (request: Request) => Change | null;
  /** Loads the lock's module for a simulated process. */
  load(process: SimProcess): Promise<LockModule>;
}

/** Time from a failover until the old primary rejoins as a replica. */
const rejoinMs = 3_000;

/** Name of the client whose code is running. */
const running = new AsyncLocalStorage<string>();

export class VirtualStage implements Stage {
  readonly isVirtual = true;
  readonly servers: ServerFaults;
  /** The servers to which a process has tried to connect. */
  readonly used = new Set<number>();
  readonly #processes = new Map<number, SimProcess>();
  readonly #locks = new Map<number, ModuleLock>();
  readonly #networks: readonly Network[];
  /** Indices of the lock names whose Redis keys are read after each command. */
  readonly #watched: readonly number[];
  #listener!: StageListener;

  constructor(private readonly setup: StageSetup) {
    const { world, testCase, keys, deciding } = setup;
    const { time } = world;
    const [primary, replica] = world.servers;
    this.#networks = world.servers.slice(0, deciding);
    this.#watched = [0, 1].filter(
      (lock) => keys[lock] != null && testCase.clients.some((one) => lock === 0 || one.lock === lock),
    );
    primary!.replicas = world.servers.length - deciding;
    const change = (server: number, run: (network: Network) => void): void => {
      run(this.#networks[server]!);
      this.#look(server, null);
    };
    this.servers = {
      loseData: (server, ms) => change(server, (network) => network.loseChanges(time.nowMs - ms)),
      setClock: (server, aheadMs, rate) =>
        change(server, (network) => Object.assign(network, { aheadMs: network.aheadMs + aheadMs, clockRate: rate })),
      freeze: (server, ms) => void (this.#networks[server]!.silentUntilMs = time.nowMs + ms),
      dropReplica() {
        if (primary!.replicas === 0) return;
        primary!.replicas -= 1;
        time.schedule(rejoinMs, null, () => void (primary!.replicas += 1));
      },
      promote: (ms) =>
        change(0, (network) => network.server === replica!.server || network.replaceBy(replica!, time.nowMs - ms)),
    };
  }

  listen(listener: StageListener): void {
    const { world, isTraced, changeOf } = this.setup;
    Senders.stop();
    const senders = isTraced ? this.#findSenders() : null;
    this.#listener = listener;
    world.onCrash = ({ number }, error, isRejection = false) => listener.crashed(number, crashOf(error, isRejection));
    for (const [server, network] of this.#networks.entries()) {
      network.accepts = ({ number }) => (this.used.add(server), listener.connects(number, server));
      network.interfere = ({ number }, commands, sender, isSwallowed) => {
        if (commands.every(isGreeting))
          return { fate: null, executed: (replies) => replies.forEach((one) => listener.greeted?.(one)) };
        const found = senders?.of(number, commands.at(-1)!, sender);
        const { request, forMs } = listener.arrives(
          number,
          server,
          commands,
          found === undefined ? sender : { ...found, place: unlessGeneric(found.place) },
          isSwallowed ? 'go-silent' : undefined,
        );
        const executed = (answers: readonly string[]): void => {
          Object.assign(request, { answers, executedMs: world.time.nowMs });
          this.#look(server, request);
        };
        return { fate: request.fate, forMs, executed, change: () => changeOf?.(request) ?? null };
      };
      network.server.watch(this.#keys);
    }
  }

  get #keys(): readonly string[] {
    return this.#watched.map((lock) => this.setup.keys[lock]!);
  }

  #findSenders(): Senders {
    const { time } = this.setup.world;
    const senderAt = (place: Sender['place']): Sender => ({ client: place && (running.getStore() ?? null), place });
    const place = time.throughImmediates(() => callerIn(new Error()));
    const atSocket = (): Sender => {
      const own = callerIn(new Error());
      // A line from before a `setImmediate` belongs to the first command of a batch, so its client is not certain.
      return own === null ? { client: null, place: place() } : senderAt(own);
    };
    for (const network of this.#networks) network.senderOf = atSocket;
    return new Senders(() => [time.current?.number ?? 0, senderAt(place())]);
  }

  #look(server: number, request: Request | null): void {
    if (this.#watched.length === 0) return;
    const states = this.#networks[server]!.watchedKeys(this.#keys);
    for (const [at, { value, endMs }] of states.entries())
      this.#listener.sawKey(this.#watched[at]!, server, value, endMs, request);
  }

  #process(number: number): SimProcess {
    if (!this.#processes.has(number)) this.#processes.set(number, new SimProcess(number));
    return this.#processes.get(number)!;
  }

  nowMs(): number {
    return this.setup.world.time.nowMs;
  }

  after(ms: number, run: () => void): () => void {
    const event = this.setup.world.time.schedule(ms, null, run);
    return () => void (event.isCancelled = true);
  }

  start(number: number): void {
    const { world, testCase, load } = this.setup;
    const process = this.#process(number);
    const seed = (name: string, value: number): void =>
      void (process.random = {
        usual: seededRandom(value, `${name} ${number}`),
        tokens: seededRandom(value, `${name} tokens ${number}`),
      });
    const open = async (): Promise<void> => {
      // Module loading uses a separate random seed, so that a cached module and a freshly loaded one give the same
      // simulation.
      seed('load', 0);
      const module = await load(process);
      seed('story', testCase.seed);
      const lock = await module({ urls: virtualUrls(world.servers.length) });
      const wrong = whyNoLock(lock);
      if (wrong !== null) return this.#listener.crashed(number, { text: wrong, place: null });
      this.#locks.set(number, lock);
      this.#listener.opened(number);
    };
    world.time.schedule(0, process, () => void open().catch((error) => this.#listener.crashed(number, errorOf(error))));
  }

  /** Returns the lock instance of a simulated process, or undefined if the process has not created it yet. */
  lockOf(process: number): ModuleLock | undefined {
    return this.#locks.get(process);
  }

  call: Stage['call'] = (process, client, lock, order, report) => {
    const use = (): void => void runCall(this.#locks.get(process)!, { ...order, name: lockNames[lock]! }, report);
    this.setup.world.time.schedule(
      0,
      this.#process(process),
      this.setup.isTraced ? () => running.run(client, use) : use,
    );
  };

  pause(process: number, ms: number): void {
    this.#process(process).pauseUntil(this.nowMs() + ms);
  }

  kill(number: number): void {
    const process = this.#process(number);
    process.isDead = true;
    for (const { sockets } of this.setup.world.servers)
      for (const socket of sockets) if (socket.owner === process) socket.abort();
  }

  setClock(process: number, aheadMs: number): void {
    this.#process(process).clockAheadMs = aheadMs;
  }

  disconnect(process: number, server: number): number {
    return this.#networks[server]!.disconnect(this.#process(process));
  }

  forgetScripts(server: number): void {
    this.#networks[server]!.server.forgetScripts();
  }

  restarts(server: number, ms: number): void {
    this.#networks[server]!.startedMs = this.nowMs() + ms;
  }
}
