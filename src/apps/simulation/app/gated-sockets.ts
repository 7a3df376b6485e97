/** Intercepts the app's sockets to the test servers. They exchange bytes with the scheduler, and never connect. */
import { AsyncResource } from 'node:async_hooks';
import type { Socket } from 'node:net';
import { packagesIn } from '../../../user-code/user-code.js';
import type { AppTime } from './app-time.js';
import type { AppEvent } from './protocol.js';
import { continueTrace, placesOf, traceHere, type Trace } from './tracer.js';

interface Gated {
  readonly socket: Socket;
  /** The async context in which the socket was opened. A real socket runs its listeners in that context. */
  readonly scope: AsyncResource;
  trace: Trace | null;
}

/** Low-level packages for pools and connections. Reports prefer the package that uses them, which users know better. */
const innerPackages = /^(pg|pg-.*|tarn|sequelize-pool|retry-as-promised|@redis\/client)$/;

/** Reads a setting that Node.js keeps under an internal symbol. */
function settingOf(socket: Socket, name: string): unknown {
  const symbol = Object.getOwnPropertySymbols(socket).find(({ description }) => description === name);
  return symbol && Reflect.get(socket, symbol);
}

/** Passes bytes to a socket. Supports the option `onread`, because postgres.js reads with it instead of with events. */
function receive(socket: Socket, bytes: Buffer): void {
  const callback = settingOf(socket, 'kBufferCb') as ((length: number, buffer: Uint8Array) => void) | null | undefined;
  if (callback == null) return void socket.push(bytes);
  for (let at = 0; at < bytes.length;) {
    const make = settingOf(socket, 'kBufferGen') as (() => Uint8Array) | null;
    const buffer = make?.() ?? (settingOf(socket, 'kBuffer') as Uint8Array);
    const length = bytes.copy(buffer, 0, at);
    at += length;
    callback.call(socket, length, buffer);
  }
}

export class GatedSockets {
  readonly #open = new Map<number, Gated>();
  #count = 0;

  constructor(
    private readonly time: AppTime,
    private readonly report: (event: AppEvent) => void,
  ) {}

  /** Takes over a socket that is about to connect to a test server. */
  take(socket: Socket, address: string, args: readonly unknown[]): void {
    const { time, report } = this;
    const id = (this.#count += 1);
    const gated: Gated = { socket, scope: new AsyncResource('lockbench'), trace: traceHere() };
    const write = (bytes: string, done: () => void): void => {
      gated.trace = traceHere();
      report({ kind: 'write', owner: time.current.number, socket: id, bytes, places: placesOf(gated.trace) });
      done();
    };
    const close = (): void => {
      if (this.#open.delete(id)) report({ kind: 'close', owner: time.current.number, socket: id });
    };
    const bytesOf = (chunk: Buffer | string, encoding: BufferEncoding): string =>
      (typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk).toString('latin1');
    // Makes a destroyed socket usable again, because a client may reconnect with the same socket.
    if (socket.destroyed) (socket as Socket & { _undestroy(): void })._undestroy();
    Reflect.deleteProperty(socket, 'write');
    socket.setTimeout(0);
    socket.setTimeout = () => socket;
    socket._read = () => {};
    socket._write = (chunk: Buffer | string, encoding, done) => write(bytesOf(chunk, encoding), done);
    socket._writev = (parts, done) =>
      write(parts.map(({ chunk, encoding }) => bytesOf(chunk as Buffer | string, encoding)).join(''), done);
    socket._final = (done) => {
      close();
      done();
      socket.push(null);
      socket.resume();
    };
    socket.once('close', close);
    const [remoteAddress, port] = address.split(':');
    for (const [name, value] of Object.entries({ pending: false, remoteAddress, remotePort: Number(port) }))
      Object.defineProperty(socket, name, { value, configurable: true });
    Reflect.set(socket, 'connecting', true);
    for (const listener of args) if (typeof listener === 'function') socket.once('connect', listener as () => void);
    this.#open.set(id, gated);
    const packages = packagesIn(new Error());
    const library = packages.find((name) => !innerPackages.test(name)) ?? packages[0] ?? null;
    report({ kind: 'open', owner: time.current.number, socket: id, address, library });
    time.schedule(0, time.current, () => {
      if (socket.destroyed) return;
      Reflect.set(socket, 'connecting', false);
      socket.emit('connect');
      socket.emit('ready');
    });
  }

  deliver(id: number, bytes: string): void {
    this.#within(id, (socket) => receive(socket, Buffer.from(bytes, 'latin1')));
  }

  /** Closes the server's end of a connection. */
  close(id: number, isReset: boolean): void {
    const reset = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET', syscall: 'read' });
    this.#within(id, (socket) => {
      if (isReset) return void socket.destroy(reset);
      socket.push(null);
      socket.resume();
    });
  }

  #within(id: number, use: (socket: Socket) => void): void {
    const gated = this.#open.get(id);
    if (gated === undefined || gated.socket.destroyed) return;
    gated.scope.runInAsyncScope(() => {
      continueTrace(gated.trace);
      this.time.asCause(() => use(gated.socket));
    });
  }
}
