/**
 * A synchronous connection to a real Redis server. Reads block the thread, so that no other code runs while a reply is
 * pending. Every read and write has a deadline.
 */
import { once } from 'node:events';
import { readSync, writeSync } from 'node:fs';
import { Socket, type SocketConnectOpts } from 'node:net';
import { LockbenchError } from '../../contract/errors.js';
import type { ReplyDeadline } from './reply-deadline.js';
import { endOfReply } from '../../backends/redis/redis-wire.js';
import { request, type Commands } from './resp.js';

interface Handle {
  readonly fd: number;
  setBlocking(isBlocking: boolean): void;
}

/** The unpatched method, because the simulation forbids it to the lock. */
const connect = Reflect.get(Socket.prototype, 'connect') as (this: Socket, address: SocketConnectOpts) => Socket;
const chunk = Buffer.allocUnsafe(65_536);

export class ServerConnection {
  /**
   * The client's setup commands so far, such as `HELLO 3`. Used as a cache key for their replies. Becomes null after
   * the first command that cannot be cached.
   */
  settings: string | null = '';
  /**
   * True while the connection is in its default state, for example before any SELECT. Only then may lockbench add its
   * own queries to the client's requests.
   */
  isPlain = true;
  /** True if the client has enabled client-side caching (`CLIENT TRACKING`). */
  isTracking = false;
  /** The commands of the open transaction, starting with `MULTI`. Null if no transaction is open. */
  transaction: Commands | null = null;
  /** The ID of the connection on the real server. */
  readonly id: number;
  /** The ID and the virtual times that the simulated client sees. They start again when the connection is reused. */
  shown = { id: 0, openedMs: 0, usedMs: 0 };
  #inbox = '';
  /** Requests to send along with the next write. Their replies are discarded. */
  #deferred: string[] = [];
  readonly #handle: Handle;
  readonly #fd: number;

  private constructor(
    private readonly socket: Socket,
    private readonly deadline: ReplyDeadline,
  ) {
    this.#handle = (socket as unknown as { readonly _handle: Handle })._handle;
    this.#fd = this.#handle.fd;
    this.#handle.setBlocking(true);
    this.write(request('CLIENT', 'ID'));
    this.id = Number(this.read().slice(1));
  }

  static async open(address: SocketConnectOpts, deadline: ReplyDeadline): Promise<ServerConnection> {
    // The socket is paused, so that Node.js does not consume the data that `readSync` must read.
    const socket = connect.call(new Socket(), address).pause();
    await once(socket, 'connect');
    return new ServerConnection(socket.on('error', () => {}).unref(), deadline);
  }

  /** Connects to a Unix socket. This needs no turn of the event loop, because the system connects it at once. */
  static openNow(folder: string, name: string, deadline: ReplyDeadline): ServerConnection {
    // The path is relative, because it is limited to about 100 characters.
    const before = process.cwd();
    process.chdir(folder);
    const socket = connect.call(new Socket(), { path: name }).pause();
    process.chdir(before);
    return new ServerConnection(socket.on('error', () => {}).unref(), deadline);
  }

  /** Queues a request to be sent with the next write, which saves a round trip. Its reply is discarded. */
  defer(bytes: string): void {
    this.#deferred.push(bytes);
  }

  /** Resets the connection so that another client can use it. The RESET command is sent with the next request. */
  reset(): void {
    this.settings = '';
    this.isPlain = true;
    this.isTracking = false;
    this.transaction = null;
    this.#deferred = [request('RESET')];
  }

  write(bytes: string): void {
    let rest = this.#deferred.length === 0 ? bytes : this.#deferred.join('') + bytes;
    this.deadline.wait(() => {
      while (rest.length > 0) rest = rest.slice(writeSync(this.#fd, rest, null, 'latin1'));
    });
    while (this.#deferred.pop() !== undefined) this.read();
  }

  /** Waits for the next reply. */
  read(): string {
    let end = endOfReply(this.#inbox, 0);
    for (; end < 0; end = endOfReply(this.#inbox, 0)) this.deadline.wait(() => this.#receive());
    return this.#take(end);
  }

  /** Returns everything that has arrived so far. */
  readAll(): string {
    this.#handle.setBlocking(false);
    try {
      for (;;) this.#receive();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
    }
    this.#handle.setBlocking(true);
    return this.#take(this.#inbox.length);
  }

  #take(length: number): string {
    const bytes = this.#inbox.slice(0, length);
    this.#inbox = this.#inbox.slice(length);
    return bytes;
  }

  #receive(): void {
    try {
      const count = readSync(this.#fd, chunk, 0, chunk.length, null);
      if (count === 0) throw new LockbenchError('SERVER_FAILED', 'the server closed a connection of the simulation');
      this.#inbox += chunk.toString('latin1', 0, count);
    } catch (error) {
      // A signal, such as Ctrl-C, interrupts the wait.
      if ((error as NodeJS.ErrnoException).code !== 'EINTR') throw error;
    }
  }

  close(): void {
    this.socket.destroy();
  }
}
