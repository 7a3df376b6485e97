/** Intercepts the outgoing connections of this process, to observe or block them. */
import { Socket } from 'node:net';
import type { BackendName } from '../contract/index.js';
import { isOwnSocket } from './own-socket.js';
import { stackHere } from './user-code.js';

export interface Connected {
  readonly host: string;
  readonly port: number;
}

/** Returns `host:port`. Normalises `localhost` and `::1` to `127.0.0.1`. */
export function addressOf({ host, port }: Connected): string {
  const plain = host.toLowerCase().replace(/^\[|\]$/g, '');
  if (plain === 'localhost' || plain === '::1') return `127.0.0.1:${port}`;
  return `${plain.includes(':') ? `[${plain}]` : plain}:${port}`;
}

/**
 * Returns the `host:port` or the Unix socket path from the arguments of `Socket.connect`. Returns null for the internal
 * pipe of the TypeScript loader tsx.
 */
export function addressIn(args: readonly unknown[]): string | null {
  // Node.js sometimes wraps the arguments of `connect` in an array.
  const [first, second] = Array.isArray(args[0]) ? (args[0] as unknown[]) : args;
  const isPath = typeof first === 'string' && !/^\d+$/.test(first);
  const { port, host, path } = (
    typeof first === 'object' && first !== null
      ? first
      : { [isPath ? 'path' : 'port']: first, host: typeof second === 'string' ? second : undefined }
  ) as { port?: unknown; host?: string | null; path?: string | null };
  // Ignores the pipe through which the TypeScript loader tsx talks to its parent process.
  if (typeof path === 'string' && path !== '') return /\/tsx-[^/]+\/\d+\.pipe$/.test(path) ? null : path;
  return addressOf({ host: host || 'localhost', port: Number(port) });
}

/** Returns whether the running code opens a connection for an HTTP request, by the classes and packages on its stack. */
export function isWebRequest(address: string): boolean {
  return /:(80|443)$/.test(address) || /ClientRequest|Agent\.|undici|agent-base/.test(stackHere().stack ?? '');
}

/** Sockets that lockbench itself has opened. Their traffic is not counted as traffic of the user's lock. */
export const socketsOfLockbench = new WeakSet<object>();

type Connect = (this: Socket, ...args: unknown[]) => Socket;

/**
 * Calls `onConnect` before each new connection of this process is opened. If `onConnect` returns false, the socket
 * never connects, and only buffers the data that is written to it.
 */
export function watchConnections(onConnect: (address: string, socket: Socket) => boolean): void {
  // eslint-disable-next-line @typescript-eslint/unbound-method -- it is called with the socket as `this`
  const connect = Socket.prototype.connect as Connect;
  Socket.prototype.connect = function watched(this: Socket & { connecting: boolean }, ...args: unknown[]): Socket {
    const address = addressIn(args);
    if (address === null || isOwnSocket(address) || onConnect(address, this)) return connect.apply(this, args);
    this.connecting = true;
    return this;
  } as typeof Socket.prototype.connect;
}

/** Detects the Redis or PostgreSQL protocol from the first bytes that a client sends. Null for other protocols. */
export function protocolOf(first: Buffer | string): BackendName | null {
  const start = Buffer.from(first.slice(0, 16));
  if (/^\*\d+\r\n/.test(start.toString())) return 'redis';
  // PostgreSQL's first message starts with its length, followed by protocol version 3 or an encryption request code.
  return /^0000.{4}(0003|04d2)/.test(start.toString('hex')) ? 'postgres' : null;
}

/**
 * Returns whether the caller compiles the user's TypeScript: esbuild, which the loader tsx uses, or `project-compiler.ts`.
 * Their threads and processes do not belong to the user's code.
 */
export function isCompiling(): boolean {
  const { stack = '' } = stackHere(20);
  return ['/node_modules/esbuild/', '/src/user-code/project-compiler.'].some((path) => stack.includes(path));
}
