/**
 * Lets an app connect only to the test servers and to servers that the app itself has opened. If the app listens on a
 * fixed port, it gets a free port instead, because several copies of the app run on one machine.
 */
import dgram from 'node:dgram';
import { syncBuiltinESMExports } from 'node:module';
import { Server, Socket, type AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import threads, { BroadcastChannel, type WorkerOptions } from 'node:worker_threads';
import { LockbenchError } from '../../contract/index.js';
import { documentPath } from '../documents.js';
import { addressIn, isCompiling } from './connections.js';
import { packagesIn, placeIn } from './user-code.js';

export interface NetworkRules {
  /** The addresses of the test servers, as `host:port`. */
  readonly servers: readonly string[];
  /** Called for a connection to a test server. Returns true to let it connect, or false if this function handles it. */
  onServer(socket: Socket, address: string, args: readonly unknown[]): boolean;
  /**
   * Called when the app tries to reach any other server. Nothing is sent to that server.
   * @param error The error with which to end the run.
   * @param address Set only for a `net.Socket` of the main thread. That socket stays in the state `connecting`.
   */
  refuse(error: LockbenchError, address?: string): void;
}

type Method = (this: never, ...args: unknown[]) => unknown;

const variableByPort: Readonly<Record<string, string>> = { 5432: 'DATABASE_URL', 6379: 'REDIS_URL' };
const local = /^(127\.0\.0\.1|0\.0\.0\.0|\[::\]):/;

function otherServer(address: string): LockbenchError {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 50;
  const here = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  const [place, packages] = [placeIn(here), packagesIn(here)];
  const source = [
    ...(place === null ? [] : [`${basename(place.file)}:${place.line}`]),
    ...(packages.length === 0 ? [] : [`with ${packages.slice(-2).join(' in ')}`]),
  ].join(', ');
  const variable = variableByPort[address.split(':').at(-1)!];
  return new LockbenchError(
    'OTHER_SERVER',
    `the app connects to ${address}${source && ` (${source})`}, which lockbench has not started. Nothing was sent there`,
    variable === undefined
      ? `Replace this request by an effect, such as effect('charge the card', { ok: true }), or by a mock. If it is the database of your app, name its variable with --env. See ${documentPath('calls.md')}.`
      : `Name the environment variable from which your app reads this address, such as --env ${variable}.`,
  );
}

function wrap<T extends object>(target: T, name: string, make: (original: Method) => Method): void {
  Reflect.set(target, name, make(Reflect.get(target, name) as Method));
}

export class OwnNetwork {
  /** The app's own servers, by socket path or port. Both the port that the app asked for and the real one are keys. */
  readonly #servers = new Map<string, Server>();
  readonly #clients = new Set<Socket>();
  /** The server's end of each connection within the app, by the port of the client. */
  readonly #accepted = new Map<number, Socket>();

  constructor(private readonly rules: NetworkRules) {
    const listen = this.#listen.bind(this);
    const connect = this.#connect.bind(this);
    wrap(
      Server.prototype,
      'listen',
      (original) =>
        function (this: Server, ...args) {
          return original.apply(this as never, listen(this, args));
        },
    );
    wrap(
      Socket.prototype,
      'connect',
      (original) =>
        function (this: Socket, ...args) {
          const allowed = connect(this, args);
          return allowed === null ? this : original.apply(this as never, allowed);
        },
    );
    for (const name of ['send', 'connect'])
      wrap(dgram.Socket.prototype, name, () => () => rules.refuse(otherServer('a server for UDP')));
    this.#guardThreads();
  }

  /** True while bytes travel between two sockets of the app. */
  get isBusy(): boolean {
    return [...this.#clients].some((client) => {
      if (client.connecting) return true;
      if (client.localPort === undefined) return false;
      const peer = this.#accepted.get(client.localPort);
      if (peer === undefined) return true;
      return !peer.destroyed && (client.bytesWritten > peer.bytesRead || peer.bytesWritten > client.bytesRead);
    });
  }

  /** Returns the arguments for `listen`, with a free port of this machine instead of the given one. */
  #listen(server: Server, args: unknown[]): unknown[] {
    const [first] = args;
    const address = typeof first === 'function' || first === undefined ? '' : addressIn(args)!;
    server.on('connection', (socket: Socket) => this.#accepted.set(socket.remotePort ?? 0, socket));
    if (address !== '' && !/:(\d+|NaN)$/.test(address)) {
      this.#servers.set(address, server);
      return args;
    }
    this.#servers.set(address.split(':').at(-1)!, server);
    server.prependOnceListener('listening', () =>
      this.#servers.set(String((server.address() as AddressInfo).port), server),
    );
    // Turns off the idle timeout, which could close an HTTP connection just when the next request is sent.
    if ('keepAliveTimeout' in server) server.keepAliveTimeout = 0;
    const callbacks = args.filter((one) => typeof one === 'function');
    // Passes a host only if the app did, because a host makes `listen` asynchronous. Packages such as supertest read
    // the port directly after the call.
    const hasHost = typeof args[1] === 'string' || Object(first).host !== undefined;
    return hasHost ? [0, '127.0.0.1', ...callbacks] : [0, ...callbacks];
  }

  /** Returns the arguments for `connect`. Null if the socket must not connect. */
  #connect(socket: Socket, args: unknown[]): unknown[] | null {
    const address = addressIn(args);
    if (address === null) return args;
    const given = args.flat();
    if (this.rules.servers.includes(address)) return this.rules.onServer(socket, address, given) ? args : null;
    const server = this.#servers.get(address.replace(local, ''));
    if (server === undefined) {
      Reflect.set(socket, 'connecting', true);
      this.rules.refuse(otherServer(address), address);
      return null;
    }
    const own = server.address();
    if (typeof own === 'string') return args;
    this.#clients.add(socket);
    socket.once('close', () => this.#clients.delete(socket));
    // If the app's server is closed, connects to port 1, so that the connection is refused.
    return [{ port: own?.port ?? 1, host: '127.0.0.1' }, ...given.filter((one) => typeof one === 'function')];
  }

  /** Loads `thread-guard.ts` into the app's worker threads. It reports their connections instead of opening them. */
  #guardThreads(): void {
    const guard = fileURLToPath(new URL('./thread-guard.js', import.meta.url));
    const name = `lockbench-threads-${threads.threadId}`;
    const channel = new BroadcastChannel(name);
    channel.unref();
    channel.onmessage = (message) =>
      this.rules.refuse(
        new LockbenchError(
          'OTHER_SERVER',
          `a thread of the app connects to ${(message as { data: string }).data}, and lockbench cannot control threads. Nothing was sent there`,
          'Let the calls send their requests from the main thread.',
        ),
      );
    threads.setEnvironmentData('lockbench-guard', name);
    threads.Worker = new Proxy(threads.Worker, {
      construct(original, [file, options = {}]: [string, WorkerOptions?], subclass) {
        const execArgv = [...(options.execArgv ?? []), '--require', guard];
        return Reflect.construct(
          original,
          [file, isCompiling() ? options : { ...options, execArgv }],
          subclass,
        ) as object;
      },
    });
    syncBuiltinESMExports();
  }
}
