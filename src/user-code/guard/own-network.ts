/**
 * Lets an app connect only to the test servers and to servers that the app itself has opened. If the app listens on a
 * fixed port, it gets a free port instead, because several copies of the app run on one machine. Its
 * threads and programs get the same guard.
 */
import dgram from 'node:dgram';
import { Server, Socket, type AddressInfo } from 'node:net';
import { LockbenchError } from '../../contract/errors.js';
import { documentPath } from '../../base/documents.js';
import { addressIn, isWebRequest } from '../connections.js';
import { packagesIn, placeIn, placeText, stackHere } from '../user-code.js';
import { addressesOfVariables } from './given-addresses.js';
import { watchAnnouncements } from './announcements.js';
import { variableHint, type GuardSettings } from './guard-rules.js';
import { around } from './around.js';
import { StartedCode, type StartRules } from './started-code.js';

export interface NetworkRules extends GuardSettings, Pick<StartRules, 'onProgram'> {
  /** The name of the guarded code in messages. Default: "the app" */
  readonly subject?: string;
  /** If set, an HTTP request to another server fails as if the machine were offline, and `refuse` is not called. */
  onWebRequest?(address: string): void;
  /** Called for a connection to a test server. Returns true to let it connect, or false if this function handles it. */
  onServer(socket: Socket, address: string, args: readonly unknown[]): boolean;
  /**
   * Called when the app tries to reach any other server. Nothing is sent to that server.
   * @param error The error with which to end the run.
   * @param address Set only for a `net.Socket` of the main thread. That socket stays in the state `connecting`.
   */
  refuse(error: LockbenchError, address?: string): void;
}

const variableByPort: Readonly<Record<string, string>> = { 5432: 'DATABASE_URL', 6379: 'REDIS_URL' };
const local = /^(127\.0\.0\.1|0\.0\.0\.0|\[::\]):/;

function otherServer(address: string, settings: GuardSettings, subject = 'the app'): LockbenchError {
  const here = stackHere();
  const [place, packages] = [placeIn(here), packagesIn(here)];
  const source = [
    ...(place === null ? [] : [placeText(place)]),
    ...(packages.length === 0 ? [] : [`with ${packages.slice(-2).join(' in ')}`]),
  ].join(', ');
  const variable = variableByPort[address.split(':').at(-1)!];
  const given = addressesOfVariables(process.env).filter((one) => one.address === address);
  return new LockbenchError(
    'OTHER_SERVER',
    `${subject} connects to ${address}${source && ` (${source})`}, which lockbench has not started. Nothing was sent there`,
    given.length > 0
      ? variableHint(given, settings)
      : variable === undefined
        ? `Replace this request with an effect, such as effect('charge the card', { ok: true }), or with a mock. If this is your app's database, pass its environment variable to --env. See ${documentPath('guards.md')}.`
        : `Pass the environment variable that your app reads this address from, such as --env ${variable}.`,
  );
}

export class OwnNetwork {
  /** The app's own servers, by socket path or port. Both the port that the app asked for and the real one are keys. */
  readonly #servers = new Map<string, Server>();
  readonly #clients = new Set<Socket>();
  /** The server's end of each connection within the app, by the port of the client. */
  readonly #accepted = new Map<number, Socket>();
  readonly #announced = new Set<string>();
  readonly #started: StartedCode;
  readonly #variables: readonly string[];

  constructor(private readonly rules: NetworkRules) {
    const own = addressesOfVariables(process.env).filter(({ address }) => rules.servers.includes(address));
    this.#variables =
      rules.variables ?? own.flatMap(({ variables }) => variables.filter((name) => name in process.env));
    around(Server.prototype, 'listen', (args, go, server: Server) => go(this.#listen(server, args)));
    around(Socket.prototype, 'connect', (args, go, socket: Socket) => {
      const allowed = this.#connect(socket, args);
      return allowed === null ? socket : go(allowed);
    });
    for (const name of ['send', 'connect'])
      around(dgram.Socket.prototype, name, () =>
        rules.refuse(otherServer('a UDP server', this.#settings, rules.subject)),
      );
    this.#started = new StartedCode({ ...rules, settings: () => this.#settings });
  }

  /** The settings for a program, which may also use the servers that this process has opened. */
  get #settings(): GuardSettings {
    const { folder, servers, origin, isOfLock, isOfProgram } = this.rules;
    const own = [...this.#servers.values()].flatMap((server) => server.address() ?? []);
    const addresses = own.map((one) => (typeof one === 'string' ? one : `127.0.0.1:${one.port}`));
    return { folder, origin, isOfLock, isOfProgram, variables: this.#variables, servers: [...servers, ...addresses] };
  }

  /** Calls `refuse` if a program or a thread has tried to reach another server. */
  collectRefusal(): void {
    this.#started.collectRefusal();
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
    const address = typeof first === 'function' || first === undefined ? '' : addressIn(args);
    if (address === null) return args;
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
    if (this.rules.servers.includes(address) || this.#announced.has(address)) {
      if (this.rules.isOfLock) watchAnnouncements(socket, address, this.#announced);
      return this.rules.onServer(socket, address, given) ? args : null;
    }
    const server = this.#servers.get(address.replace(local, ''));
    if (server === undefined) {
      Reflect.set(socket, 'connecting', true);
      const error = otherServer(address, this.#settings, this.rules.subject);
      if (this.rules.onWebRequest === undefined || !isWebRequest(address)) this.rules.refuse(error, address);
      else {
        this.rules.onWebRequest(address);
        process.nextTick(() => socket.destroy(Object.assign(new Error(error.message), { code: 'ENETUNREACH' })));
      }
      return null;
    }
    const own = server.address();
    if (typeof own === 'string') return args;
    this.#clients.add(socket);
    socket.once('close', () => this.#clients.delete(socket));
    // If the app's server is closed, connects to port 1, so that the connection is refused.
    return [{ port: own?.port ?? 1, host: '127.0.0.1' }, ...given.filter((one) => typeof one === 'function')];
  }
}
