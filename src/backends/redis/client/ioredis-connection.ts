/**
 * One connection of the library ioredis. Collects all commands of one event loop turn and sends them in one write,
 * which is faster.
 */
import { Command as IoredisCommand, Redis } from 'ioredis';
import { atTurnEnd } from '../../../base/event-loop-turn.js';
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
import { ioredisOptions } from './client-options.js';
import { nonAscii } from './resp.js';
import { errorText } from '../../../base/error-text.js';

export const connectIoredis: Connector = (endpoint, connectTimeoutMs, events) =>
  new IoredisConnection(endpoint, connectTimeoutMs, events);

class IoredisConnection implements RawConnection {
  readonly #redis: Redis;
  #batch = '';
  #lastError = 'the server closed the connection';
  readonly #commandStream;

  constructor(
    endpoint: NodeEndpoint,
    connectTimeoutMs: number,
    private readonly events: RawConnectionEvents,
  ) {
    this.#redis = new Redis({
      ...ioredisOptions,
      host: endpoint.host,
      port: endpoint.port,
      connectTimeout: connectTimeoutMs,
      retryStrategy: () => null,
      ...(endpoint.tls ? { tls: serverNameOption(endpoint.host) } : {}),
    });
    this.#commandStream = {
      isPipeline: true,
      destination: { redis: this.#redis },
      write: (chunk: string | Buffer): void => {
        this.#batch += chunk.toString();
      },
    } as const;
    this.#redis.on('ready', () => events.opened());
    this.#redis.on('error', (error: Error) => {
      this.#lastError = errorText(error);
    });
    this.#redis.on('end', () => events.closed(this.#lastError));
    this.#redis.on('message', (channel: string, payload: string) => events.message(channel, payload));
    // Ignores the promise, because the events 'ready' and 'end' report the result.
    this.#redis.connect().catch(() => {});
  }

  push(command: Command, handler: ReplyHandler): boolean {
    const item = new IoredisCommand(command.name, command.args as (string | number)[]);
    // Sets the callbacks of the command directly, because this is faster than waiting for its promise.
    item.resolve = (reply: RawReply) => notify(handler, reply);
    item.reject = (error: Error) => {
      if (error.name === 'ReplyError') handler.refuse(error.message);
      else atTurnEnd(() => this.events.closed(error.message));
    };
    void this.#redis.sendCommand(item, this.#commandStream);
    return false;
  }

  flush(): void {
    const batch = this.#batch;
    this.#batch = '';
    // For ASCII text, latin1 and utf8 give the same bytes, but latin1 is faster.
    if (batch !== '') this.#redis.stream.write(batch, nonAscii.test(batch) ? 'utf8' : 'latin1');
  }

  async subscribe(channel: string): Promise<void> {
    await this.#redis.subscribe(channel);
  }

  async unsubscribe(channel: string): Promise<void> {
    await this.#redis.unsubscribe(channel);
  }

  destroy(): void {
    // After the event 'end', `disconnect` would start a timer that nothing stops.
    if (this.#redis.status === 'end') return;
    this.#redis.disconnect();
    // Closes the socket immediately. `disconnect` alone would wait until the server closes the connection, which a
    // frozen server never does.
    this.#redis.stream?.destroy();
  }
}
