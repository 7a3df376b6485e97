/**
 * Forwards data between a client and a server. As in a real network, the server receives requests even if the client
 * has already disconnected. So the server can grant a lock to a client that is gone.
 */
import type { Socket } from 'node:net';
import { after, yieldTurn } from '../../base/clock.js';
import { Pipe, type StreamItem } from './pipe.js';
import type { ProxyDirection } from './state.js';

/**
 * Delay between the first half of a reply and the TCP reset that follows. Without the delay, the client could treat the
 * reset as a normal end of the connection.
 */
const resetDelayMs = 2;

const carriageReturn = 13;
const lineFeed = 10;

export interface Directions {
  readonly requests: ProxyDirection;
  readonly replies: ProxyDirection;
}

export class Connection {
  readonly #server: Socket;
  readonly #requests: Pipe;
  readonly #replies: Pipe;
  #cutNextReply = false;

  constructor(
    private readonly client: Socket,
    server: Socket,
    private readonly directions: Directions,
    onClosed: (connection: Connection) => void,
  ) {
    this.#server = server;
    this.#requests = new Pipe(directions.requests, {
      deliver: (item) => forward(item, client, server),
      broken: () => this.reset(),
    });
    this.#replies = new Pipe(directions.replies, {
      deliver: (item) => this.#reply(item),
      broken: () => this.#resetClient(),
    });
    const closed = (): void => {
      if (client.closed && server.closed) onClosed(this);
    };
    client.setNoDelay(true);
    client.on('data', (bytes: Buffer) => this.#requests.push(bytes));
    client.on('end', () => this.#requests.push('end'));
    client.on('error', () => {});
    client.on('close', () => {
      this.#replies.stop();
      server.resume();
      this.#requests.push('end');
      closed();
    });
    server.on('data', (bytes: Buffer) => this.#replies.push(bytes));
    server.on('end', () => this.#replies.push('end'));
    server.on('error', () => {});
    server.on('close', (hadError: boolean) => {
      this.#requests.stop();
      client.resume();
      this.#replies.push(hadError ? 'reset' : 'end');
      closed();
    });
  }

  changed(): void {
    this.#requests.changed();
    this.#replies.changed();
  }

  /** Closes the connections to the client and the server immediately. Waiting data is lost. */
  cut(): void {
    this.#stopPipes();
    this.client.destroy();
    this.#server.destroy();
  }

  /** Closes the connections to the client and the server with a TCP reset (RST). Waiting data is lost. */
  reset(): void {
    this.#stopPipes();
    abortSocket(this.client);
    abortSocket(this.#server);
  }

  passOneReply(): boolean {
    return this.#replies.passOne();
  }

  resetMidReply(): void {
    this.#cutNextReply = true;
  }

  #reply(item: StreamItem): void {
    if (!this.#cutNextReply || typeof item === 'string') forward(item, this.#server, this.client);
    else if (!this.client.destroyed) {
      this.#stopPipes();
      this.directions.replies.touched += 1;
      this.client.write(firstHalf(item));
      // After a stall, the timer is due at once. The extra turn lets a client in this thread read the half reply first.
      after(resetDelayMs, () => void yieldTurn().then(() => this.reset()));
    }
  }

  /** Resets only the connection to the client. The server still receives the requests that the client has sent. */
  #resetClient(): void {
    this.#replies.stop();
    abortSocket(this.client);
  }

  #stopPipes(): void {
    this.#requests.stop();
    this.#replies.stop();
  }
}

/** Forwards data, and pauses the sender if the receiver is slower. */
function forward(item: StreamItem, from: Socket, to: Socket): void {
  if (to.destroyed) return;
  if (item === 'end') to.end();
  else if (item === 'reset') abortSocket(to);
  else if (!to.write(item) && !from.isPaused()) {
    from.pause();
    to.once('drain', () => from.resume());
  }
}

/**
 * Closes a socket with a TCP reset. A socket that is already closing gets no reset, because Node would fail with
 * EINVAL and then keep the thread from exiting.
 */
export function abortSocket(socket: Socket): void {
  const ending = socket.writableEnded && !socket.writableFinished;
  if (socket.connecting || ending) socket.destroy();
  else if (!socket.destroyed) socket.resetAndDestroy();
}

/**
 * Returns about half of the reply. Never cuts at the end of a line, because the client could treat the first half as a
 * complete reply.
 */
export function firstHalf(reply: Buffer): Buffer {
  const middle = Math.ceil(reply.length / 2);
  const atLineEnd = reply[middle - 1] === lineFeed && reply[middle - 2] === carriageReturn;
  return reply.subarray(0, atLineEnd ? middle - 1 : middle);
}
