/**
 * One connection of the library node-redis. The library itself collects all commands of one event loop turn and sends
 * them in one write.
 */
import { createClient, ErrorReply } from 'redis';
import type { Command } from '../../../contract/index.js';
import { serverNameOption, type NodeEndpoint } from '../../../servers/endpoint.js';
import {
  notify,
  type RawReply,
  type ReplyHandler,
  type RawConnection,
  type RawConnectionEvents,
  type Connector,
} from './raw-connection.js';
import { nodeRedisOptions, nodeRedisSocketOptions } from './client-options.js';
import { errorText } from '../../../base/error-text.js';

export const connectNodeRedis: Connector = (endpoint, connectTimeoutMs, events) =>
  new NodeRedisConnection(endpoint, connectTimeoutMs, events);

/**
 * This client never connects. New connections are copies of it, because `duplicate` is much faster than `createClient`,
 * which takes 30 ms.
 */
const template = createClient({ ...nodeRedisOptions, socket: nodeRedisSocketOptions });

class NodeRedisConnection implements RawConnection {
  /** Stops a running connection attempt. The function `destroy` of node-redis does not do this. */
  readonly #abort = new AbortController();
  readonly #client;
  readonly #onMessage: (payload: string, channel: string) => void;

  constructor(
    endpoint: NodeEndpoint,
    connectTimeoutMs: number,
    private readonly events: RawConnectionEvents,
  ) {
    const socket = {
      ...nodeRedisSocketOptions,
      host: endpoint.host,
      port: endpoint.port,
      connectTimeout: connectTimeoutMs,
      signal: this.#abort.signal,
    };
    this.#client = template.duplicate({
      socket: endpoint.tls ? { ...socket, tls: true, ...serverNameOption(endpoint.host) } : { ...socket, tls: false },
    });
    this.#onMessage = (payload, channel) => events.message(channel, payload);
    this.#client.on('ready', () => events.opened());
    this.#client.on('error', (error: Error) => events.closed(errorText(error)));
    this.#client.connect().catch((error: unknown) => events.closed(error instanceof Error ? error.message : 'closed'));
  }

  push(command: Command, handler: ReplyHandler): boolean {
    this.#client.sendCommand(argsOf(command)).then(
      (reply) => notify(handler, reply as unknown as RawReply),
      (error: unknown) => {
        if (error instanceof ErrorReply) handler.refuse(error.message);
        else this.events.closed(error instanceof Error ? error.message : String(error));
      },
    );
    return false;
  }

  flush(): void {
    // Nothing to do, because node-redis sends its commands by itself.
  }

  async subscribe(channel: string): Promise<void> {
    await this.#client.subscribe(channel, this.#onMessage);
  }

  async unsubscribe(channel: string): Promise<void> {
    await this.#client.unsubscribe(channel);
  }

  destroy(): void {
    this.#abort.abort();
    this.#client.destroy();
  }
}

/**
 * The latest command, and its arguments as strings. Cached, because the same command is often sent to several servers.
 */
let lastCommand: Command | null = null;
let lastArgs: string[] = [];

function argsOf(command: Command): string[] {
  if (command === lastCommand) return lastArgs;
  const args = [command.name];
  for (const arg of command.args) args.push(typeof arg === 'string' ? arg : String(arg));
  lastCommand = command;
  lastArgs = args;
  return args;
}
