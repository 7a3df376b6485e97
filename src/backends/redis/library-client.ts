/**
 * Creates Redis clients for lock libraries from npm, such as redlock, and counts the commands that these libraries
 * send.
 */
import { monotonicMs } from '../../base/client-clock.js';
import { after, yieldTurn } from '../../base/clock.js';
import {
  LockbenchError,
  type Failure,
  type LibraryClientName,
  type LibraryClientOptions,
  type LibraryServers,
} from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { type ClientRequest, type BackendClient } from '../shared/client.js';
import { LibraryMeter, type CountedClient } from './library-meter.js';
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

interface Factory {
  readonly open: typeof import('./library-ioredis.js').createCountedIoredis;
  /** Null if the client library cannot connect to a Redis Cluster. */
  readonly openCluster: typeof import('./library-ioredis.js').createCountedCluster | null;
  readonly failureOf: (error: unknown) => Failure | null;
}

async function clientFactory(request: ClientRequest): Promise<Factory> {
  if (libraryClientOf(request) === 'ioredis') {
    const { createCountedIoredis, createCountedCluster, ioredisFailure } = await import('./library-ioredis.js');
    return { open: createCountedIoredis, openCluster: createCountedCluster, failureOf: ioredisFailure };
  }
  const { createCountedNodeRedis, nodeRedisFailure } = await import('./library-node-redis.js');
  return { open: createCountedNodeRedis, openCluster: null, failureOf: nodeRedisFailure };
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

/** Adds the options with which ioredis itself asks the sentinels, if there are any. None of them speeds up a failover. */
function withSentinels(options: LibraryClientOptions, endpoints: readonly NodeEndpoint[]): LibraryClientOptions {
  const role = endpoints[0].sentinel;
  if (role === undefined) return options;
  const placeOf = ({ host, port }: NodeEndpoint) => ({ host, port });
  const [{ username, password, tls }] = role.sentinels;
  const known = role.addresses.filter(({ node }) => node < endpoints.length);
  const ioredis = {
    ...options.ioredis,
    name: role.masterName,
    sentinels: role.sentinels.map(placeOf),
    sentinelUsername: username,
    sentinelPassword: password,
    enableTLSForSentinelMode: endpoints[0].tls,
    ...(tls && { sentinelTLS: {} }),
    // Keeps the connections inside the proxies that add latency and network faults.
    natMap: Object.fromEntries(known.map(({ host, port, node }) => [`${host}:${port}`, placeOf(endpoints[node])])),
  };
  return { ...options, ioredis };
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
      const { endpoints } = this;
      const openCluster = this.isRedisCluster ? this.factory.openCluster : null;
      const { isPrimaryOnly = false } = this.request;
      const clientCount = openCluster === null && !isPrimaryOnly ? endpoints.length : 1;
      const settings = isPrimaryOnly ? withSentinels(options, endpoints) : options;
      const up = (): void => {
        if (this.#clients.length < clientCount || !this.isUp()) return;
        stopTimer();
        resolve();
      };
      const refusedBy = (endpoint: NodeEndpoint) => (reason: string) => {
        stopTimer();
        reject(accessError(endpoint, reason));
      };
      for (const [node, endpoint] of endpoints.entries()) {
        this.watch.addNode();
        if (openCluster !== null || node >= clientCount) continue;
        const refused = refusedBy(endpoint);
        this.#clients.push(this.factory.open(node, endpoint, settings, this.watch, { up, refused }));
      }
      if (openCluster !== null)
        this.#clients.push(openCluster(endpoints, options, this.watch, { up, refused: refusedBy(endpoints[0]!) }));
      up();
    });
    return this.#clients.map(({ client }) => client);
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
