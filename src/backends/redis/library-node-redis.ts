import {
  ClientClosedError,
  ClientOfflineError,
  ConnectionTimeoutError,
  createClient,
  createCluster,
  createSentinel,
  DisconnectsClientError,
  ErrorReply,
  SocketClosedUnexpectedlyError,
  TimeoutError,
  TimeoutReadError,
} from 'redis';
import type { Failure, LibraryClientOptions } from '../../contract/index.js';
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

type Client = ReturnType<typeof createClient>;
type Send = Client['sendCommand'];

/** Returns the options for the connection to one server, without its address. */
function connectionOptions(endpoint: NodeEndpoint, { nodeRedis, reconnectMs }: LibraryClientOptions) {
  const { host, tls, username, password } = endpoint;
  const { socket, ...options } = nodeRedis as { readonly socket?: Readonly<Record<string, unknown>> };
  return {
    ...options,
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
    ...(endpoint.database === undefined ? {} : { database: Number(endpoint.database) }),
    socket: {
      ...socket,
      ...(tls ? { tls: true as const, ...serverNameOption(host) } : {}),
      ...(reconnectMs === null ? {} : { reconnectStrategy: (retries: number) => backoffMs(reconnectMs, retries) }),
    },
  };
}

export function createCountedClient(
  node: number,
  endpoint: NodeEndpoint,
  options: LibraryClientOptions,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const { socket, ...others } = connectionOptions(endpoint, options);
  const client = createClient({ ...others, socket: { ...socket, ...hostAndPortOf(endpoint) } }) as Client;
  countCommands(client, node, watch);
  return connect(client, [client], watch, events);
}

/** Creates a node-redis client that asks the sentinels. It gets no setting that speeds up a failover. */
export function createCountedSentinel(
  role: SentinelRole,
  endpoints: readonly NodeEndpoint[],
  options: LibraryClientOptions,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const client = createSentinel({
    ...options.nodeRedis,
    name: role.masterName,
    sentinelRootNodes: role.sentinels.map(hostAndPortOf),
    nodeAddressMap: reportedAddresses(role, endpoints),
    nodeClientOptions: connectionOptions(endpoints[0], { ...options, reconnectMs: null }),
    sentinelClientOptions: connectionOptions(role.sentinels[0], { ...options, nodeRedis: {}, reconnectMs: null }),
  });
  return connect(client, countRoutedCommands(client, endpoints, watch), watch, events);
}

export function createCountedCluster(
  endpoints: readonly NodeEndpoint[],
  options: LibraryClientOptions,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const client = createCluster({
    ...options.nodeRedis,
    rootNodes: endpoints.map((endpoint) => ({ socket: hostAndPortOf(endpoint) })),
    defaults: connectionOptions(endpoints[0], { ...options, reconnectMs: null }),
  });
  return connect(client, countRoutedCommands(client, endpoints, watch), watch, events);
}

/** The part that the clients for one server, for Sentinel and for a Cluster have in common. */
interface AnyClient {
  readonly isOpen: boolean;
  readonly isReady: boolean;
  on(event: 'error', listener: (error: Error) => void): unknown;
  connect(): Promise<unknown>;
  destroy(): unknown;
}

/** @param connections The connections on which `client` sends its commands. */
function connect(
  client: AnyClient,
  connections: Iterable<Client>,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  // Without a listener for 'error', Node would end this process when the connection fails.
  client.on('error', (error) => {
    if (credentialErrors.test(error.message)) events.refused(error.message);
  });
  client.connect().then(
    () => events.up(),
    () => {},
  );
  return {
    client,
    isUp: () => client.isReady,
    ping() {
      const ready = [...connections].filter(({ isReady }) => isReady);
      return Promise.all(ready.map((connection) => watch.uncounted(() => connection.ping())));
    },
    destroy() {
      if (client.isOpen) client.destroy();
    },
  };
}

type Routed = (connection: Client, ...rest: unknown[]) => unknown;

/**
 * Counts the commands of a client for Sentinel or a Cluster. Its method `_execute` chooses a connection for each
 * command, and passes it to a callback. Returns the connections that were used. The set grows with each new one.
 */
function countRoutedCommands(
  client: unknown,
  endpoints: readonly NodeEndpoint[],
  watch: LibraryMeter,
): ReadonlySet<Client> {
  const connections = new Set<Client>();
  const counting =
    (send: Routed): Routed =>
    (connection, ...rest) => {
      if (!connections.has(connection)) {
        connections.add(connection);
        const { host, port } = connection.options.socket as Partial<NodeEndpoint>;
        const node = endpoints.findIndex((endpoint) => endpoint.host === host && endpoint.port === port);
        countCommands(connection, Math.max(0, node), watch);
      }
      return send(connection, ...rest);
    };
  const inner = (client as { readonly _self: { _execute: (...args: unknown[]) => unknown } })._self;
  const execute = inner._execute.bind(inner);
  inner._execute = (...args) =>
    execute(...args.map((arg) => (typeof arg === 'function' ? counting(arg as Routed) : arg)));
  return connections;
}

/**
 * Counts commands by replacing the function `sendCommand`. The function must be replaced in the inner object `_self`,
 * because the client object is only a wrapper.
 */
function countCommands(client: Client, node: number, watch: LibraryMeter): void {
  const inner = (client as unknown as { readonly _self: { sendCommand: Send } })._self;
  const send = inner.sendCommand.bind(client) as Send;
  inner.sendCommand = ((args, options) => {
    if (!watch.isFollowing) return send(args, options);
    const isConnected = client.isReady;
    if (isConnected) watch.sent(args.join('\n'));
    // Returns the chained promise, so that Node still reports the lock library's unhandled rejections.
    return send(args, options).then(
      (reply) => {
        watch.answered();
        return reply;
      },
      (error: unknown) => {
        const failure = failureOf(error);
        // A Cluster client follows redirections, so they are no failures.
        if (failure !== null && !/^(MOVED|ASK) /.test(failure.message)) watch.failedWith(node, failure);
        if (failure === null || error instanceof ErrorReply) watch.answered();
        throw error;
      },
    );
  }) as Send;
}

/** Converts an error of node-redis to a `Failure`. Returns null if the error does not come from node-redis. */
export function failureOf(error: unknown): Failure | null {
  if (error instanceof ErrorReply) return serverFailure(error.message, true);
  if (!(error instanceof Error)) return null;
  const text = error.message === '' ? error.constructor.name : error.message;
  const { syscall } = error as NodeJS.ErrnoException;
  if (
    error instanceof ClientClosedError ||
    error instanceof ClientOfflineError ||
    error instanceof ConnectionTimeoutError ||
    syscall === 'connect'
  )
    return downFailure(text);
  // `TimeoutError` means that the command timed out in the client's queue, before it was sent.
  if (error instanceof TimeoutError) return { code: 'TIMEOUT', fate: 'not-executed', message: text };
  if (error instanceof TimeoutReadError) return { ...timeoutFailure(0), message: text };
  // node-redis rejects all pending commands with the socket's error, such as "read ECONNRESET".
  if (
    error instanceof SocketClosedUnexpectedlyError ||
    error instanceof DisconnectsClientError ||
    syscall === 'read' ||
    syscall === 'write'
  )
    return resetFailure(text);
  return null;
}
