/**
 * lockbench's own Redis client. Collects all commands of one event loop turn and sends them in one write, which is
 * faster.
 */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { Fifo } from '../../../base/fifo.js';
import type { Command, Reply } from '../../../contract/index.js';
import { serverNameOption, type NodeEndpoint } from '../../../servers/endpoint.js';
import { pipelinedOptions } from './client-options.js';
import { frameOf, ReplyReader } from './resp.js';
import type { CloseCause, ReplyHandler, RawConnection, RawConnectionEvents, Connector } from './raw-connection.js';
import { errorText } from '../../../base/error-text.js';

export const connectPipelined: Connector = (endpoint, _, events, isOnlyServer) =>
  new PipelinedConnection(endpoint, events, isOnlyServer);

/**
 * With a single idle server, the client flushes after this many commands, so that the server can start working early.
 * Smaller batches would be slower.
 */
const earlyWriteSize = 32;
/** Maximum number of commands in one write. Larger writes are not faster. */
const maxWriteSize = 512;

class PipelinedConnection implements RawConnection {
  readonly #socket: Socket;
  readonly #reader: ReplyReader;
  readonly #replyHandlers = new Fifo<ReplyHandler>();
  /** The encoded commands that have not been sent yet. One string is faster than an array of strings. */
  #frames = '';
  #unwritten = 0;
  /**
   * True after the first SUBSCRIBE. From then on, the server can also send messages that are not replies to a command.
   */
  #subscribed = false;
  #isClosed = false;
  #lastError: string | null = null;

  constructor(
    endpoint: NodeEndpoint,
    private readonly events: RawConnectionEvents,
    private readonly isOnlyServer: boolean,
  ) {
    this.#reader = new ReplyReader({
      reply: (reply) => this.#reply(reply),
      refuse: (message) => this.#replyHandlers.shift()?.refuse(message),
      malformed: (reason) => this.#close(reason, 'protocol'),
    });
    const onData = (piece: Buffer): void => this.#reader.read(piece);
    this.#socket = open(endpoint, onData, () => events.opened());
    this.#socket.on('error', (error) => (this.#lastError = errorText(error)));
    const onEnd = (): void => this.#close('the server closed the connection', 'closed');
    this.#socket.on('end', onEnd);
    this.#socket.on('close', () => (this.#lastError === null ? onEnd() : this.#close(this.#lastError)));
  }

  push(command: Command, handler: ReplyHandler): boolean {
    this.#frames += frameOf(command);
    this.#unwritten += 1;
    this.#replyHandlers.push(handler);
    const isIdle = this.isOnlyServer && this.#unwritten === this.#replyHandlers.length;
    return this.#unwritten === (isIdle ? earlyWriteSize : maxWriteSize);
  }

  flush(): void {
    if (this.#unwritten === 0) return;
    this.#socket.write(this.#frames, 'latin1');
    this.#frames = '';
    this.#unwritten = 0;
  }

  subscribe(channel: string): Promise<void> {
    this.#subscribed = true;
    return this.#request({ name: 'SUBSCRIBE', args: [channel] });
  }

  unsubscribe(channel: string): Promise<void> {
    return this.#request({ name: 'UNSUBSCRIBE', args: [channel] });
  }

  destroy(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }

  #request(command: Command): Promise<void> {
    return new Promise((resolve, reject) => {
      this.push(command, { reply: () => resolve(), refuse: (message) => reject(new Error(message)) });
      this.flush();
    });
  }

  #reply(reply: Reply): void {
    if (this.#isClosed) return;
    if (this.#subscribed && isMessage(reply)) return this.events.message(reply[1], reply[2]);
    const handler = this.#replyHandlers.shift();
    if (handler === undefined)
      this.#close('not understood: the server sent a reply, although no command was waiting for one', 'protocol');
    else handler.reply(reply);
  }

  #close(reason: string, cause?: CloseCause): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.destroy();
    this.events.closed(reason, cause);
  }
}

type Message = readonly ['message', channel: string, payload: string];

function isMessage(reply: Reply): reply is Message {
  return Array.isArray(reply) && reply[0] === 'message' && reply.length === 3;
}

function open({ host, port, tls }: NodeEndpoint, onData: (piece: Buffer) => void, onOpen: () => void): Socket {
  const { noDelay, keepAlive, keepAliveInitialDelay, readBufferBytes } = pipelinedOptions;
  const options = { host, port, noDelay, keepAlive, keepAliveInitialDelay };
  if (tls) {
    const socket = connectTls({ ...options, ...serverNameOption(host) }, onOpen);
    return socket.on('data', onData);
  }
  const buffer = Buffer.allocUnsafeSlow(readBufferBytes);
  const callback = (length: number): boolean => {
    onData(buffer.subarray(0, length));
    return true;
  };
  return connect({ ...options, onread: { buffer, callback } }, onOpen);
}
