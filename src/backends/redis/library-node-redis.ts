import {
  ClientClosedError,
  ClientOfflineError,
  ConnectionTimeoutError,
  createClient,
  DisconnectsClientError,
  ErrorReply,
  SocketClosedUnexpectedlyError,
  TimeoutError,
  TimeoutReadError,
} from 'redis';
import type { Failure, LibraryClientOptions } from '../../contract/index.js';
import { serverNameOption, type NodeEndpoint } from '../../servers/endpoint.js';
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

export function createCountedNodeRedis(
  node: number,
  endpoint: NodeEndpoint,
  { nodeRedis, reconnectMs }: LibraryClientOptions,
  watch: LibraryMeter,
  events: WatchedEvents,
): CountedClient {
  const { host, port, tls, username, password } = endpoint;
  const { socket, ...options } = nodeRedis as { readonly socket?: Readonly<Record<string, unknown>> };
  const client = createClient({
    ...options,
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
    ...(endpoint.database === undefined ? {} : { database: Number(endpoint.database) }),
    socket: {
      ...socket,
      host,
      port,
      ...(tls ? { tls: true, ...serverNameOption(host) } : {}),
      ...(reconnectMs === null ? {} : { reconnectStrategy: (retries: number) => backoffMs(reconnectMs, retries) }),
    },
  }) as Client;
  client.on('ready', () => events.up());
  // Without a listener for 'error', Node would end this process when the connection fails.
  client.on('error', (error: Error) => {
    if (credentialErrors.test(error.message)) events.refused(error.message);
  });
  countCommands(client, node, watch);
  client.connect().catch(() => {});
  return {
    client,
    isUp: () => client.isReady,
    ping: () => watch.uncounted(() => client.ping()),
    destroy() {
      if (client.isOpen) client.destroy();
    },
  };
}

/**
 * Counts commands by replacing the function `sendCommand`. The function must be replaced in the inner object `_self`,
 * because the client object is only a wrapper.
 */
function countCommands(client: Client, node: number, watch: LibraryMeter): void {
  const inner = (client as unknown as { readonly _self: { sendCommand: Send } })._self;
  const send = inner.sendCommand.bind(client) as Send;
  inner.sendCommand = ((args, options) => {
    const isConnected = client.isReady;
    if (isConnected) watch.sent(args.join('\n'));
    // Returns the chained promise, so that Node still reports the lock library's unhandled rejections.
    return send(args, options).then(
      (reply) => {
        watch.answered();
        return reply;
      },
      (error: unknown) => {
        const failure = nodeRedisFailure(error);
        if (failure !== null) watch.failedWith(node, failure);
        if (failure === null || error instanceof ErrorReply) watch.answered();
        throw error;
      },
    );
  }) as Send;
}

/** Converts an error of node-redis to a `Failure`. Returns null if the error does not come from node-redis. */
export function nodeRedisFailure(error: unknown): Failure | null {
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
