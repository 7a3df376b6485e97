/** A simulated replacement for `net.Socket`. Redis clients use it to reach their server in virtual time. */
import type { OnReadOpts } from 'node:net';
import { Duplex } from 'node:stream';
import type { Sender } from '../test-cases/history.js';
import type { ServerConnection } from './server-connection.js';
import type { ServerLink } from './server-link.js';
import type { SimProcess, TimedEvent, VirtualTime } from './virtual-time.js';

/** The part of `Network` that a socket needs. */
export interface SocketNetwork {
  readonly time: VirtualTime;
  readonly server: ServerLink;
  readonly port: number;
  readonly sockets: Set<SimSocket>;
  readonly refused: ReadonlySet<SimProcess>;
  readonly downUntilMs: number;
  readonly silentUntilMs: number;
  accepts(process: SimProcess): boolean;
  delayMs(): number;
  senderOf(): Sender;
  receive(socket: SimSocket, bytes: string, sender: Sender): void;
  swallow(socket: SimSocket, bytes: string): void;
}

type Chunk = Buffer | string;

/** Converts a chunk to a latin1 string, with one character per byte. ASCII strings need no conversion. */
function bytesOf(chunk: Chunk, encoding: BufferEncoding): string {
  if (typeof chunk !== 'string') return chunk.toString('latin1');
  const isAscii = (encoding === 'utf8' || encoding === 'latin1') && Buffer.byteLength(chunk) === chunk.length;
  return isAscii ? chunk : Buffer.from(chunk, encoding).toString('latin1');
}

let opened = 0;

export class SimSocket extends Duplex {
  connecting = true;
  readonly remoteAddress = '127.0.0.1';
  readonly remoteFamily = 'IPv4';
  readonly localAddress = '127.0.0.1';
  readonly localPort = 1;
  readonly remotePort: number;
  /** Tells this connection apart from all others. */
  readonly number = (opened += 1);
  readonly owner: SimProcess;
  /** The client and the source line that opened the connection, if known. */
  readonly opener: Sender;
  /** The bytes of an incomplete command, kept until the rest arrives. */
  unread = '';
  /** The database that the client has chosen with `SELECT`. */
  database = '0';
  /** True if the connection drops all data, but neither side has noticed. */
  isSilent = false;
  /** True if the connection is broken. A paused process learns this only when it continues. */
  isBroken = false;
  /** True between `MULTI` and `EXEC`. */
  isInTransaction = false;
  hasAskedInfo = false;
  /** Requests that are queued behind a delayed or blocking request. Null if no request is delayed or blocking. */
  held: (() => void)[] | null = null;
  #connection: ServerConnection | null = null;
  /** The server that this socket belongs to. It stays the same after a failover. */
  #link: ServerLink | null = null;
  #sentMs = 0;
  #answeredMs = 0;
  #idle: { readonly limitMs: number; timer: TimedEvent } | null = null;

  constructor(private readonly network: SocketNetwork) {
    super({ autoDestroy: true, allowHalfOpen: false, decodeStrings: false, emitClose: false });
    const { time } = network;
    this.remotePort = network.port;
    this.owner = time.current!;
    this.opener = network.senderOf();
    network.sockets.add(this);
    time.schedule(network.delayMs(), this.owner, () => {
      if (this.destroyed) return;
      if (time.nowMs < network.downUntilMs || network.refused.has(this.owner) || !network.accepts(this.owner))
        return this.fail(`connect ECONNREFUSED 127.0.0.1:${network.port}`, 'ECONNREFUSED');
      this.connecting = false;
      this.emit('connect');
      this.emit('ready');
    });
  }

  get connection(): ServerConnection {
    this.#link ??= this.network.server;
    return (this.#connection ??= this.#link.take());
  }

  get readyState(): string {
    return this.destroyed ? 'closed' : this.connecting ? 'opening' : 'open';
  }

  get pending(): boolean {
    return this.connecting || this.destroyed;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): this {
    return this.destroy();
  }

  isOn(connection: ServerConnection): boolean {
    return this.#connection === connection;
  }

  /**
   * Closes the connection immediately. Runs in the simulated process that owns the socket, so that a killed process
   * cannot reconnect.
   */
  abort(): void {
    this.network.time.runIn(this.owner, () => this.destroy());
  }

  fail(message: string, code: string): void {
    if (this.destroyed || this.isSilent) return;
    this.isBroken = true;
    const { time } = this.network;
    const fail = (): void => void this.destroy(Object.assign(new Error(message), { code, syscall: 'read' }));
    if (time.current === this.owner) fail();
    else time.schedule(0, this.owner, fail);
  }

  /**
   * Delays all further commands and replies on this connection until the virtual time `ms`, as the command WAIT does.
   */
  blockUntil(ms: number): void {
    this.#sentMs = Math.max(this.#sentMs, ms);
    this.#answeredMs = Math.max(this.#answeredMs, ms);
  }

  /** Delays the arrival of a request until `untilMs`. Later requests on this connection queue behind it. */
  hold(untilMs: number, arrive: () => void): void {
    const held = (this.held = [arrive]);
    this.#sentMs = Math.max(this.#sentMs, untilMs);
    this.network.time.scheduleAt(untilMs, null, () => {
      this.held = null;
      for (const next of held) next();
    });
  }

  holdAnswers(untilMs: number): void {
    this.#answeredMs = Math.max(this.#answeredMs, untilMs);
  }

  /** Drops all data on this connection until `untilMs`, and then fails the connection with ETIMEDOUT. */
  goSilent(untilMs: number): void {
    this.isSilent = true;
    this.network.time.scheduleAt(untilMs, null, () => {
      this.isSilent = false;
      this.fail('read ETIMEDOUT', 'ETIMEDOUT');
    });
  }

  /** Closes the server's side of the connection, after all pending replies have been delivered. */
  hangUp(): void {
    const { time } = this.network;
    time.scheduleAt(Math.max(this.#answeredMs, time.nowMs + this.network.delayMs()), this.owner, () => {
      this.isBroken = true;
      if (!this.destroyed) this.push(null);
    });
  }

  deliver(bytes: string): void {
    const { network } = this;
    const { time } = network;
    this.#answeredMs = Math.max(this.#answeredMs, time.nowMs + network.delayMs());
    if (this.isSilent) return;
    time.scheduleAt(this.#answeredMs, this.owner, () => {
      if (this.destroyed || this.isSilent || this.isBroken) return;
      this.#touch();
      this.#emitData(Buffer.from(bytes, 'latin1'));
    });
  }

  /**
   * Passes a reply to the client. Bypasses the stream's buffer if the client is already reading, which saves two
   * callbacks per reply.
   */
  #emitData(data: Buffer): void {
    const isAwaited = this.readableFlowing === true && this.readableLength === 0 && this.listenerCount('data') > 0;
    if (isAwaited && this.readableEncoding === null) this.emit('data', data);
    else this.push(data);
  }

  /** Implements the option `onread` of `net.connect`. */
  readInto({ buffer, callback }: OnReadOpts): void {
    this.on('data', (bytes: Buffer) => {
      for (let at = 0; at < bytes.length;) {
        const target = typeof buffer === 'function' ? buffer() : buffer;
        const length = bytes.copy(target, 0, at);
        at += length;
        callback(length, target);
      }
    });
  }

  setTimeout(limitMs: number, listener?: () => void): this {
    if (listener !== undefined) this.once('timeout', listener);
    if (this.#idle !== null) this.#idle.timer.isCancelled = true;
    this.#idle = null;
    if (limitMs > 0) this.#idle = { limitMs, timer: this.#startIdleTimer(limitMs) };
    return this;
  }

  #startIdleTimer(limitMs: number): TimedEvent {
    return this.network.time.schedule(limitMs, this.owner, () => {
      if (!this.destroyed) this.emit('timeout');
    });
  }

  #touch(): void {
    if (this.#idle === null) return;
    this.#idle.timer.isCancelled = true;
    this.#idle.timer = this.#startIdleTimer(this.#idle.limitMs);
  }

  setKeepAlive(): this {
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  address(): { address: string; family: string; port: number } {
    return { address: '127.0.0.1', family: 'IPv4', port: 1 };
  }

  override _read(): void {
    // Nothing to do here. Replies are pushed into the stream as they arrive.
  }

  /** Parts that a client writes between `cork` and `uncork` arrive together. */
  override _writev(parts: { readonly chunk: Chunk; readonly encoding: BufferEncoding }[], done: () => void): void {
    this.#send(parts.map(({ chunk, encoding }) => bytesOf(chunk, encoding)).join(''));
    done();
  }

  override _write(chunk: Chunk, encoding: BufferEncoding, done: () => void): void {
    this.#send(bytesOf(chunk, encoding));
    done();
  }

  #send(bytes: string): void {
    const { network } = this;
    const { time } = network;
    const sender = network.senderOf();
    this.#touch();
    this.#sentMs = Math.max(this.#sentMs, time.nowMs + network.delayMs());
    // Schedule the delivery without an owner (null), so that the request arrives even if the sender is killed.
    if (this.isSilent) network.swallow(this, bytes);
    else
      time.scheduleAt(this.#sentMs, null, () => {
        if (this.network.sockets.has(this)) network.receive(this, bytes, sender);
      });
  }

  /** The client has closed its side of the connection, so the server closes the other one. */
  override _final(done: () => void): void {
    this.network.time.scheduleAt(this.#sentMs, null, () => this.hangUp());
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const { network } = this;
    const { time } = network;
    if (this.#idle !== null) this.#idle.timer.isCancelled = true;
    // The server sees the disconnect only after it has received all pending requests.
    const noticedMs = Math.max(time.nowMs, this.#sentMs, network.silentUntilMs);
    time.scheduleAt(noticedMs + 0.1, null, () => this.#close());
    done(error);
    process.nextTick(() => this.emit('close', error !== null));
  }

  #close(): void {
    this.network.sockets.delete(this);
    if (this.#connection !== null) this.#link!.giveBack(this.#connection);
    this.#connection = null;
  }
}
