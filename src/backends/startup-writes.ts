/**
 * Lets the user's code only read and add on the user's own server while it loads. Until loading has gone quiet, no call
 * of the lock has begun, so every request on the sockets is checked, whichever client sends it. Afterwards a socket
 * mixes both kinds of work, so a command is checked where the code passes it to its client, if it follows from loading.
 */
import type { Socket } from 'node:net';
import { syncBuiltinESMExports } from 'node:module';
import tls, { type TLSSocket } from 'node:tls';
import { delay, nowMs } from '../base/clock.js';
import { runIdIn } from '../base/run-keys.js';
import { LockbenchError, type BackendName, type StrategyPlan } from '../contract/index.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { isInKnownClient, onClientCommands } from '../user-code/client-commands.js';
import { addressOf, protocolOf, watchConnections, type Connected } from '../user-code/connections.js';
import { callerIn } from '../user-code/generic-wrapper.js';
import { followsLoading, runAs } from '../user-code/guard/actor.js';
import { around } from '../user-code/guard/around.js';
import { wrapLoading } from '../user-code/lock-file.js';
import { currentPermission } from '../user-code/permission.js';
import { packagesIn, placeText, stackHere } from '../user-code/user-code.js';
import { warnUser } from '../user-code/warnings.js';
import { conversations } from './conversations.js';
import { latin1Of } from './lock-traffic.js';
import { whyHarmful } from './redis/startup-commands.js';
import type { Command } from './shared/conversation.js';
import { decoded, shownCommand } from './shared/exchange-text.js';

export interface StartupSetup {
  readonly lock: Pick<StrategyPlan, 'label' | 'backend' | 'file'>;
  /** The user's own servers. */
  readonly endpoints: readonly NodeEndpoint[];
  /** The addresses through which the lock reaches them. Default: `endpoints` */
  readonly addresses?: readonly Connected[];
  /** Contains the ID of the run. Default: no key belongs to the run */
  readonly keyPrefix?: string;
  /** Ends the run, even if the user's code catches the error. */
  refuse(error: LockbenchError): void;
}

/** Loading has gone quiet after this long without traffic. */
const quietMs = 50;
/** A blocking read can keep loading from ever going quiet. */
const quietLimitMs = 2000;
const unknownClientText =
  'with this client, lockbench cannot keep timers of your startup code from changing your server';

export const isReadable = (backend: BackendName): boolean => backend === 'redis' || backend === 'postgres';

/** Call it before the user's code loads, in a process or thread that uses the user's own servers. */
export async function guardStartup(setup: StartupSetup): Promise<void> {
  const { lock, endpoints, keyPrefix = '' } = setup;
  if (currentPermission().allowsStartupWrites || !isReadable(lock.backend) || lock.file?.startsWith('exec:')) return;
  const runId = runIdIn(keyPrefix);
  const isOfRun = (word: string): boolean => runId !== null && word.includes(runId);
  if (lock.backend === 'redis') return new StartupGuard(setup, (command) => whyHarmful(command, isOfRun)).install();
  const check = await (await import('./postgres/startup-statements.js')).openStartupCheck(endpoints[0]);
  // A timer that loading has started can renew the locks that are held.
  new StartupGuard(setup, (command, isLate) =>
    isLate && command.some(isOfRun) ? null : check(decoded(command[0])),
  ).install();
}

class StartupGuard {
  #isLoading = false;
  /** True while a client handles a reply. Its async context is then that of the connection, and not of the request. */
  #isReceiving = false;
  /** The sockets that loading has opened. */
  readonly #sockets = new WeakSet<object>();
  /** The sockets that are connecting, or wait for a reply. */
  readonly #waiting = new Set<Socket>();
  #activeMs = 0;

  constructor(
    private readonly setup: StartupSetup,
    private readonly whyHarmful: (command: Command, isLate: boolean) => string | null,
  ) {}

  install(): void {
    const { lock, endpoints, addresses = endpoints } = this.setup;
    watchConnections((address, socket) => {
      const isNamed = addresses.some((one) => addressOf(one) === address);
      if (isNamed && this.#isLoading && !isInKnownClient(stackHere()))
        warnUser(`${lock.label}: ${unknownClientText}`, `client ${lock.file}`);
      if (this.#isLoading || followsLoading()) this.#watch(socket, isNamed);
      return true;
    });
    // PostgreSQL's clients start TLS on an open socket.
    around(tls, 'connect', (args, go) => {
      const secure = go(args) as TLSSocket;
      if (this.#sockets.has(Object(args[0]).socket)) this.#watch(secure, false);
      return secure;
    });
    syncBuiltinESMExports();
    onClientCommands((backend, read) => {
      if (backend !== lock.backend || !followsLoading() || (this.#isReceiving && !this.#isLoading)) return;
      for (const command of read()) this.#check(command);
    });
    wrapLoading(async (load) => {
      this.#isLoading = true;
      try {
        const loaded = await load();
        await runAs('load', () => this.#untilQuiet());
        return loaded;
      } finally {
        this.#isLoading = false;
      }
    });
  }

  async #untilQuiet(): Promise<void> {
    const limitMs = nowMs() + quietLimitMs;
    do {
      if (nowMs() > limitMs) return;
      await delay(quietMs);
    } while (this.#waiting.size > 0 || nowMs() < this.#activeMs + quietMs);
  }

  #note(socket: Socket, isWaiting: boolean): void {
    if (!this.#isLoading) return;
    this.#activeMs = nowMs();
    if (isWaiting) this.#waiting.add(socket);
    else this.#waiting.delete(socket);
  }

  #watch(socket: Socket, isNamed: boolean): void {
    if (this.#sockets.has(socket)) return;
    this.#sockets.add(socket);
    this.#note(socket, true);
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => this.#note(socket, socket.bytesWritten > 0));
    socket.once('close', () => this.#note(socket, false));
    const push = socket.push.bind(socket);
    socket.push = (chunk, encoding) => {
      this.#note(socket, false);
      this.#isReceiving = true;
      try {
        return push(chunk, encoding);
      } finally {
        this.#isReceiving = false;
      }
    };
    this.#checkWrites(socket, isNamed);
  }

  /** @param isNamed False if only its protocol can show that the socket leads to a server of the lock. */
  #checkWrites(socket: Socket, isNamed: boolean): void {
    const { backend } = this.setup.lock;
    const [write, writeParts] = [socket._write.bind(socket), socket._writev?.bind(socket)];
    let conversation = conversations[backend]?.();
    let isOfLock = isNamed;
    /** The start of a request. PostgreSQL would run parts of it before the request is complete. */
    let held = '';
    const isChecked = (): boolean => {
      if (!this.#isLoading && held === '') conversation = undefined;
      return conversation !== undefined;
    };
    const check = (bytes: string, done: (error?: Error | null) => void): void => {
      isOfLock ||= protocolOf(Buffer.from(bytes, 'latin1')) === backend;
      if (!isOfLock) conversation = undefined;
      this.#note(socket, isOfLock);
      try {
        for (const { commands, isForeign } of conversation?.sent(bytes) ?? []) {
          if (isForeign) this.#refuse(commands[0] ?? ['?'], 'cannot be read');
          for (const command of commands) this.#check(command);
        }
      } catch (error) {
        return done(error as Error);
      }
      held += bytes;
      if (Number(conversation?.buffered) > 0) return done();
      const complete = Buffer.from(held, 'latin1');
      held = '';
      write(complete, 'buffer' as BufferEncoding, done);
    };
    socket._write = (chunk: Buffer | string, encoding, done) =>
      isChecked() ? check(latin1Of(chunk, encoding), done) : write(chunk, encoding, done);
    socket._writev = (parts, done) =>
      isChecked()
        ? check(parts.map(({ chunk, encoding }) => latin1Of(chunk as Buffer, encoding)).join(''), done)
        : writeParts?.(parts, done);
  }

  #check(command: Command): void {
    const why = this.whyHarmful(command, !this.#isLoading);
    // The pool of `pg` passes on the queries of any caller. They were checked when it got them.
    if (why !== null && (this.#isLoading || !packagesIn(stackHere()).includes('pg-pool'))) this.#refuse(command, why);
  }

  #refuse(command: Command, why: string): never {
    const { label, backend } = this.setup.lock;
    const place = callerIn(stackHere());
    const error = new LockbenchError(
      'STARTUP_WRITE',
      `${label} may only read and add on your own server while it loads, so this command was not sent:\n` +
        `${place === null ? '' : `${placeText(place)}: `}\`${shownCommand(backend, command)}\` ${why}`,
      'Let the adapter import only the lock, without the startup code of your app. To send such commands each time ' +
        'that lockbench loads your code, add --allow-startup-writes (in the API: allowStartupWrites).',
    );
    this.setup.refuse(error);
    throw error;
  }
}
