/**
 * Creates Redis clients for lock libraries from npm, such as redlock, and counts the commands that these libraries
 * send.
 */
import { monotonicMs } from '../../base/client-clock.js';
import { after, yieldTurn } from '../../base/clock.js';
import {
  LockbenchError,
  type LibraryClientName,
  type LibraryClientOptions,
  type LibraryServers,
} from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { type ClientRequest, type BackendClient } from '../shared/client.js';
import { LibraryMeter, type CountedClient, type WatchedEvents } from './library-meter.js';
import { libraryVersion } from './client/client-options.js';
import { accessError } from './server-errors.js';

const pingLimitMs = 5_000;

export async function openLibraryClient(request: ClientRequest): Promise<BackendClient<'library'>> {
  const servers = new Servers(request, await clientFactory(request));
  return {
    name: 'library',
    client: servers,
    meter: servers.watch,
    get options() {
      return servers.options();
    },
    isUp: () => servers.isUp(),
    answered: () => servers.answered(),
    failures: () => servers.watch.failures(),
    close: () => servers.close(),
  };
}

/** The files for ioredis and for node-redis export the same functions. */
type Factory = typeof import('./library-node-redis.js');

function clientFactory(request: ClientRequest): Promise<Factory> {
  return libraryClientOf(request) === 'ioredis' ? import('./library-ioredis.js') : import('./library-node-redis.js');
}

function libraryClientOf(request: ClientRequest): LibraryClientName {
  // `request.client` is not set if the lock creates its own Redis client. The default does not matter in that case.
  const client = request.client ?? 'ioredis';
  if (client !== 'pipelined') return client;
  throw new LockbenchError(
    'BAD_PLAN',
    'lock libraries from npm do not work with --client pipelined. Use --client ioredis or --client node-redis',
  );
}

class Servers implements LibraryServers {
  readonly watch = new LibraryMeter();
  readonly client;
  readonly endpoints;
  readonly isRedisCluster;
  readonly failureOf;
  readonly #clients: CountedClient[] = [];
  #options: LibraryClientOptions | null = null;

  constructor(
    private readonly request: ClientRequest,
    private readonly factory: Factory,
  ) {
    this.client = libraryClientOf(request);
    this.endpoints = request.endpoints;
    this.isRedisCluster = request.isRedisCluster === true;
    this.failureOf = factory.failureOf;
  }

  async connect(options: LibraryClientOptions): Promise<readonly unknown[]> {
    this.#options = options;
    await new Promise<void>((resolve, reject: (error: LockbenchError) => void) => {
      const stopTimer = after(this.request.readyWaitMs, resolve);
      const up = (): void => {
        if (!this.isUp()) return;
        stopTimer();
        resolve();
      };
      const eventsOf = (endpoint: NodeEndpoint): WatchedEvents => ({
        up,
        refused(reason) {
          stopTimer();
          reject(accessError(endpoint, reason));
        },
      });
      this.endpoints.forEach(() => this.watch.addNode());
      this.#clients.push(...this.#open(options, eventsOf));
      up();
    });
    return this.#clients.map(({ client }) => client);
  }

  #open(options: LibraryClientOptions, eventsOf: (endpoint: NodeEndpoint) => WatchedEvents): readonly CountedClient[] {
    const { endpoints, factory, watch } = this;
    const [first] = endpoints;
    if (this.isRedisCluster) return [factory.createCountedCluster(endpoints, options, watch, eventsOf(first))];
    if (this.request.isPrimaryOnly !== true)
      return endpoints.map((endpoint, node) =>
        factory.createCountedClient(node, endpoint, options, watch, eventsOf(endpoint)),
      );
    if (first.sentinel === undefined) return [factory.createCountedClient(0, first, options, watch, eventsOf(first))];
    return [factory.createCountedSentinel(first.sentinel, endpoints, options, watch, eventsOf(first))];
  }

  options(): Readonly<Record<string, unknown>> {
    const { client } = this;
    const chosen = client === 'ioredis' ? this.#options?.ioredis : this.#options?.nodeRedis;
    return { ...libraryVersion(client), ...chosen, reconnectMs: this.#options?.reconnectMs ?? 'default' };
  }

  isUp(): boolean {
    return this.#clients.every((one) => one.isUp());
  }

  failedCommands(): readonly number[] {
    return this.watch.failed();
  }

  misplacedScripts(): number {
    return this.isRedisCluster ? this.watch.unknownScripts : 0;
  }

  /** Resolves when all earlier commands are answered. Redis answers in order, so the reply to a new PING comes last. */
  async answered(): Promise<void> {
    const pings = this.#clients.filter((one) => one.isUp()).map((one) => one.ping());
    let stopTimer = (): void => {};
    const timeout = new Promise<void>((resolve) => (stopTimer = after(pingLimitMs, resolve)));
    await Promise.race([Promise.allSettled(pings), timeout]);
    stopTimer();
  }

  readonly monotonicMs = monotonicMs;

  async close(): Promise<void> {
    for (const one of this.#clients) one.destroy();
    // Yields to the event loop, so that Node really closes the sockets.
    await yieldTurn();
  }
}
