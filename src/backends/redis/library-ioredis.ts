/** Creates ioredis clients for lock libraries from npm, and counts the commands that these libraries send. */
import { Cluster, Redis } from 'ioredis';
import type { Failure, LibraryClientOptions } from '../../contract/index.js';
import { socketsOfLockbench } from '../../user-code/connections.js';
import {
  hostAndPortOf,
  reportedAddresses,
  serverNameOption,
  type NodeEndpoint,
  type SentinelRole,
} from '../../servers/endpoint.js';
import { downFailure, resetFailure, serverFailure, timeoutFailure } from '../shared/failures.js';
import {
  backoffMs,
  credentialErrors,
  type LibraryMeter,
  type CountedClient,
  type WatchedEvents,
} from './library-meter.js';

export function createCountedClient(
  node: number,
  endpoint: NodeEndpoint,
  { ioredis, reconnectMs }: LibraryClientOptions,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const { host, port } = endpoint;
  const options = {
    ...ioredis,
    host,
    port,
    ...accessOptions(endpoint),
    ...(reconnectMs === null ? {} : { retryStrategy: (times: number) => backoffMs(reconnectMs, times - 1) }),
    // The client must not connect before its event listeners are added.
    lazyConnect: true,
  };
  const redis = new Redis(options);
  count(redis, node, watch);
  connect(redis, events);
  return {
    client: redis,
    isUp: () => redis.status === 'ready',
    ping: () => watch.uncounted(() => redis.ping(pingMessage)),
    destroy() {
      if (redis.status === 'end') return;
      redis.disconnect();
      // Closes the socket immediately. `disconnect` alone would wait until the server closes the connection, which a
      // frozen server never does.
      redis.stream?.destroy();
    },
  };
}

function accessOptions({ host, tls, username, password, database }: NodeEndpoint) {
  return {
    ...(database === undefined ? {} : { db: Number(database) }),
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
    ...(tls ? { tls: serverNameOption(host) } : {}),
  };
}

/** Creates an ioredis client that asks the sentinels. It gets no setting that speeds up a failover. */
export function createCountedSentinel(
  role: SentinelRole,
  endpoints: readonly NodeEndpoint[],
  options: LibraryClientOptions,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const [primary] = endpoints;
  const [{ username, password, tls }] = role.sentinels;
  const ioredis = {
    ...options.ioredis,
    name: role.masterName,
    sentinels: role.sentinels.map(hostAndPortOf),
    sentinelUsername: username,
    sentinelPassword: password,
    enableTLSForSentinelMode: primary.tls,
    ...(tls && { sentinelTLS: {} }),
    natMap: reportedAddresses(role, endpoints),
  };
  return createCountedClient(0, primary, { ...options, ioredis }, watch, events);
}

/** Creates an ioredis `Cluster` client whose commands are counted. It connects to each server on first use. */
export function createCountedCluster(
  endpoints: readonly NodeEndpoint[],
  { ioredis }: Pick<LibraryClientOptions, 'ioredis'>,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const cluster = new Cluster(
    endpoints.map(({ host, port }) => ({ host, port })),
    {
      redisOptions: { ...ioredis, ...accessOptions(endpoints[0]!) },
      enableOfflineQueue: ioredis['enableOfflineQueue'] !== false,
      lazyConnect: true,
    },
  );
  cluster.on('+node', (redis: Redis) => {
    const { host, port } = redis.options;
    const node = endpoints.findIndex((endpoint) => endpoint.host === host && endpoint.port === port);
    // If the user has not listed this cluster node in --redis, its failures are counted for the first server.
    count(redis, Math.max(0, node), watch);
  });
  const send = cluster.sendCommand.bind(cluster);
  cluster.sendCommand = (command, ...rest) => {
    // This rejection reaches no connection, where failures are counted otherwise.
    if (cluster.status !== 'ready' && !cluster.options.enableOfflineQueue && command.name !== 'cluster')
      watch.failedWith(0, downFailure('the Cluster client is not ready'));
    return send(command, ...rest);
  };
  connect(cluster, events);
  return {
    client: cluster,
    isUp: () => cluster.status === 'ready',
    ping: () => Promise.all(cluster.nodes('master').map((redis) => watch.uncounted(() => redis.ping(pingMessage)))),
    destroy() {
      const streams = cluster.nodes().map(({ stream }) => stream);
      cluster.disconnect();
      for (const stream of streams) stream?.destroy();
    },
  };
}

function connect(client: Redis | Cluster, events: WatchedEvents): void {
  client.on('ready', () => events.up());
  // Without a listener for 'error', ioredis would print its errors.
  client.on('error', (error: Error) => {
    if (credentialErrors.test(error.message)) events.refused(error.message);
  });
  client.connect().catch(() => {});
}

function count(redis: Redis, node: number, watch: LibraryMeter): void {
  const pipelined = { commands: 0, ownPings: 0 };
  redis.on('connect', () => countWrites(redis, pipelined, watch));
  countFailures(redis, node, pipelined, watch);
}

interface Pipelined {
  commands: number;
  /** Number of PING commands that lockbench itself has sent. They do not count as commands of the lock library. */
  ownPings: number;
}

const pingMessage = 'lockbench';

/**
 * Counts the commands that a lock library sends. Ignores everything that ioredis sends before the event 'ready',
 * because these commands only set up the connection.
 */
function countWrites(redis: Redis, pipelined: Pipelined, watch: LibraryMeter): void {
  const { stream } = redis;
  socketsOfLockbench.add(stream);
  const write = stream.write.bind(stream) as (chunk: string | Buffer) => boolean;
  stream.write = ((chunk: string | Buffer) => {
    if (watch.isFollowing && redis.status === 'ready') {
      const count = pipelined.commands === 0 ? 1 : pipelined.commands - pipelined.ownPings;
      if (count > 0) watch.sent(typeof chunk === 'string' ? chunk : chunk.toString('latin1'), count);
      pipelined.commands = pipelined.ownPings = 0;
    }
    return write(chunk);
  }) as typeof stream.write;
  stream.on('data', () => watch.answered());
}

const sentTo = Symbol('sentTo');
/**
 * An ioredis command, tagged with the index of the server that last received it. The index changes when a Redis Cluster
 * redirects the command.
 */
type CountedCommand = Parameters<Redis['sendCommand']>[0] & { [sentTo]?: number };

/**
 * Counts failed commands by wrapping each command's `reject` function. A `catch` handler would hide the lock library's
 * unhandled rejections.
 */
function countFailures(redis: Redis, node: number, pipelined: Pipelined, watch: LibraryMeter): void {
  const send = redis.sendCommand.bind(redis);
  redis.sendCommand = (command: CountedCommand, stream) => {
    if (!watch.isFollowing) return send(command, stream);
    // ioredis passes a queued command to this function twice, but the command must be counted only once.
    const isNew = command[sentTo] === undefined;
    command[sentTo] = node;
    if (isNew) {
      const { reject } = command;
      command.reject = (error: Error) => {
        const failure = failureOf(error);
        // Ignores errors of CLIENT SETINFO, because older Redis servers do not know this command. Also ignores
        // redirections in a Redis Cluster, because ioredis follows them.
        if (failure !== null && command.name !== 'client' && !/^(MOVED|ASK) /.test(error.message))
          watch.failedWith(command[sentTo]!, failure);
        reject(error);
      };
    }
    if (stream !== undefined && redis.status === 'ready') {
      pipelined.commands += 1;
      if (command.name === 'ping' && command.args[0] === pingMessage) pipelined.ownPings += 1;
    }
    return send(command, stream);
  };
}

/** Converts an error of ioredis to a `Failure`. Returns null if the error does not come from ioredis. */
export function failureOf(error: unknown): Failure | null {
  if (!(error instanceof Error)) return null;
  const { name, message } = error;
  if (name === 'ReplyError') return serverFailure(message, true);
  if (message === 'Command timed out') return { ...timeoutFailure(0), message };
  if (/^(Stream|Cluster) isn't (writeable|ready)/.test(message)) return downFailure(message);
  if (/^(All sentinels are unreachable|None of startup nodes|Failed to refresh slots)/.test(message))
    return resetFailure(message);
  // These errors mean that the connection was lost. ioredis reports "Command aborted" for the remaining commands of a
  // partly answered pipeline.
  if (
    name === 'MaxRetriesPerRequestError' ||
    /^(Connection is closed|Command aborted due to connection close|Too many Cluster redirections)/.test(message)
  )
    return resetFailure(message);
  return null;
}
