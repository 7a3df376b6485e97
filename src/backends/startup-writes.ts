/**
 * Keeps the startup and shutdown code of an app from changing a Redis or PostgreSQL server that lockbench did not start.
 * Until the lock's first call has ended, and during its `close()`, every request on the sockets is checked, whichever
 * client sends it. In between, a socket mixes the lock's calls with the work of timers, so a command is checked where the
 * code passes it to its client, if it follows from loading. Only an unknown client is then still checked at its socket.
 */
import type { Socket } from 'node:net';
import { syncBuiltinESMExports } from 'node:module';
import tls, { type TLSSocket } from 'node:tls';
import { delay, nowMs } from '../base/clock.js';
import { LockbenchError, type BackendName, type StrategyPlan } from '../contract/index.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { onClientCommands, type ClientCall, type Sender } from '../user-code/client-commands.js';
import { addressOf, watchConnections, type Connected } from '../user-code/connections.js';
import { callerIn } from '../user-code/generic-wrapper.js';
import { followsLoading, isTimerOfLoading, runAs } from '../user-code/guard/actor.js';
import { around } from '../user-code/guard/around.js';
import { wrapLoading } from '../user-code/lock-file.js';
import { currentPermission } from '../user-code/permission.js';
import { packagesIn, placeText, stackHere } from '../user-code/user-code.js';
import type { Command } from './shared/conversation.js';
import { shownCommand } from './shared/exchange-text.js';
import { openStartupRules, type RuleOf, type Stage } from './startup-rules.js';
import { checkRequests } from './startup-socket.js';

export interface StartupSetup {
  readonly lock: Pick<StrategyPlan, 'label' | 'backend' | 'file' | 'topology'>;
  /** The servers of the test. */
  readonly endpoints: readonly NodeEndpoint[];
  /** True if these are the user's own servers. */
  readonly isExternal: boolean;
  /** The addresses through which the lock reaches them. Default: `endpoints` */
  readonly addresses?: readonly Connected[];
  /** Contains the ID of the run. Default: no key belongs to the run */
  readonly keyPrefix?: string;
  /** Ends the run, even if the user's code catches the error. */
  refuse(error: LockbenchError): void;
}

/** A connection to a server that lockbench did not start. */
interface Link {
  readonly isNamed: boolean;
  /** False if its commands cannot be checked where the code passes them to the client. */
  readonly hasKnownClient: boolean;
}

/** The code has gone quiet after this long without traffic. */
const quietMs = 50;
/** A blocking read can keep the code from ever going quiet. */
const quietLimitMs = 2000;
const deepStack = 100;

const promises: Readonly<Record<Stage, string>> = {
  loading: 'may only read and add on your own server while it loads',
  timer: 'may only read and add on your own server from the work that it starts while it loads',
  call: "may not clear other people's data on your own server",
};

export const isReadable = (backend: BackendName): boolean => backend === 'redis' || backend === 'postgres';

/** Call it before the user's code loads. Returns null if that code can reach only the servers of lockbench. */
export async function guardStartup(setup: StartupSetup): Promise<StartupGuard | null> {
  const { lock, endpoints, isExternal, keyPrefix = '' } = setup;
  const { allowsStartupWrites, allowsAll, known } = currentPermission();
  const reachesOthers = (isExternal && isReadable(lock.backend)) || allowsAll || known.length > 0;
  if (allowsStartupWrites || !reachesOthers || lock.file === null || lock.file.startsWith('exec:')) return null;
  const postgres = isExternal && lock.backend === 'postgres' ? endpoints[0] : undefined;
  const guard = new StartupGuard(setup, await openStartupRules(keyPrefix, postgres));
  await guard.install(lock.file);
  return guard;
}

export class StartupGuard {
  /** Null between the first call and `close()`. */
  #stage: 'loading' | 'call' | null = 'call';
  /** True while a client handles a reply. Its async context is then that of the connection, and not of the request. */
  #isReceiving = false;
  readonly #links = new WeakMap<object, Link>();
  readonly #named: readonly string[];
  /** The protocols that the code speaks with servers which lockbench did not start. */
  readonly #protocols = new Set<BackendName>();
  /** The sockets that are connecting, or wait for a reply. */
  readonly #waiting = new Set<Socket>();
  #activeMs = 0;

  constructor(
    private readonly setup: StartupSetup,
    private readonly ruleOf: RuleOf,
  ) {
    const { lock, endpoints, isExternal, addresses = endpoints } = setup;
    this.#named = addresses.map(addressOf);
    if (isExternal) this.#protocols.add(lock.backend);
  }

  #checkCall({ backend: protocol, read }: ClientCall): void {
    if (!followsLoading() || (this.#isReceiving && this.#stage !== 'loading')) return;
    const sender = read();
    const { address, commands } = sender;
    if (address === null ? !this.#protocols.has(protocol) : !this.#isForeign(address)) return;
    // The pool of `pg` passes on the queries of any caller. They were checked when it got them.
    if (this.#stage !== 'loading' && packagesIn(stackHere()).includes('pg-pool')) return;
    const isNamed = address === null ? protocol === this.setup.lock.backend : this.#named.includes(address);
    const stage = this.#stage === 'loading' ? 'loading' : 'timer';
    for (const command of commands) this.#check(protocol, command, stage, isNamed, sender);
  }

  async install(file: string): Promise<void> {
    const isKnownClient = await onClientCommands(file, (call) => {
      this.#checkCall(call);
      return call.go();
    });
    watchConnections((address, socket) => {
      if (this.#isForeign(address))
        this.#watch(socket, { isNamed: this.#named.includes(address), hasKnownClient: isKnownClient(stackHere()) });
      return true;
    });
    // PostgreSQL's clients start TLS on an open socket.
    around(tls, 'connect', (args, go) => {
      const secure = go(args) as TLSSocket;
      const link = this.#links.get(Object(args[0]).socket);
      if (link !== undefined) this.#watch(secure, link);
      return secure;
    });
    syncBuiltinESMExports();
    wrapLoading(async (load) => {
      const before = this.#stage;
      this.#stage = 'loading';
      try {
        const loaded = await load();
        await runAs('load', () => this.#untilQuiet());
        return loaded;
      } finally {
        this.#stage = before;
      }
    });
  }

  /** Waits for the work that the first call has left running, and then stops reading the lock's requests. */
  async afterFirstCall(): Promise<void> {
    await this.#untilQuiet();
    this.#stage = null;
  }

  beforeClose(): void {
    this.#stage = 'call';
  }

  #isForeign(address: string): boolean {
    const { lock, isExternal } = this.setup;
    if (isExternal || currentPermission().known.includes(address)) return true;
    // Sentinels and a Redis Cluster announce further addresses of lockbench's own servers.
    return !this.#named.includes(address) && !['sentinel', 'redis-cluster'].includes(lock.topology.kind);
  }

  async #untilQuiet(): Promise<void> {
    const limitMs = nowMs() + quietLimitMs;
    do {
      if (nowMs() > limitMs) return;
      await delay(quietMs);
    } while (this.#waiting.size > 0 || nowMs() < this.#activeMs + quietMs);
  }

  #note(socket: Socket, isWaiting: boolean): void {
    if (this.#stage === null) return;
    this.#activeMs = nowMs();
    if (isWaiting) this.#waiting.add(socket);
    else this.#waiting.delete(socket);
  }

  #watch(socket: Socket, link: Link): void {
    if (this.#links.has(socket)) return;
    this.#links.set(socket, link);
    this.#note(socket, true);
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => this.#note(socket, socket.bytesWritten > 0));
    socket.once('close', () => this.#note(socket, false));
    const push = socket.push.bind(socket);
    socket.push = (chunk: Buffer | null, encoding) => {
      this.#note(socket, false);
      if (this.#stage === 'call' && chunk !== null) this.ruleOf('redis', false).received?.(chunk.toString('latin1'));
      this.#isReceiving = true;
      try {
        return push(chunk, encoding);
      } finally {
        this.#isReceiving = false;
      }
    };
    this.#checkWrites(socket, link);
  }

  #checkWrites(socket: Socket, { isNamed, hasKnownClient }: Link): void {
    const { backend } = this.setup.lock;
    const isOpenedByTimer = isTimerOfLoading();
    let checksTimers = !hasKnownClient;
    checkRequests(socket, isNamed && isReadable(backend) ? backend : null, {
      isWatching: () => this.#stage !== null || checksTimers,
      onWrite: (protocol) => {
        this.#note(socket, protocol !== null);
        if (protocol === null || this.#protocols.has(protocol)) return;
        this.#protocols.add(protocol);
        // A pool connects only after it has got its first command, whose server was therefore not known.
        checksTimers ||= isOpenedByTimer;
      },
      check: (protocol, { commands, isForeign }) => {
        const stage = this.#stage !== 'loading' && checksTimers && isTimerOfLoading() ? 'timer' : this.#stage;
        if (stage === null) return;
        if (isForeign && stage !== 'call') this.#refuse(protocol, commands[0] ?? ['?'], stage, 'cannot be read');
        for (const command of commands) this.#check(protocol, command, stage, isNamed);
      },
    });
  }

  #check(protocol: BackendName, command: Command, stage: Stage, isNamed: boolean, sender?: Sender): void {
    const why = this.ruleOf(protocol, isNamed).whyRefused(command, stage);
    if (why !== null) this.#refuse(protocol, command, stage, why, sender);
  }

  #refuse(protocol: BackendName, command: Command, stage: Stage, why: string, sender?: Sender): never {
    // A library can send a command long after the user's line, which then only shows where the client was created.
    const place = callerIn(stackHere(deepStack)) ?? (sender?.created && callerIn(sender.created)) ?? null;
    const error = new LockbenchError(
      'STARTUP_WRITE',
      `${this.setup.lock.label} ${promises[stage]}, so this command was not sent:\n` +
        `${place === null ? '' : `${placeText(place)}: `}\`${shownCommand(protocol, command)}\` ${why}`,
      'Let the adapter import only the lock, without the startup and shutdown code of your app. To send such commands each ' +
        'time that lockbench loads your code, add --allow-startup-writes (in the API: allowStartupWrites).',
    );
    this.setup.refuse(error);
    throw error;
  }
}
