/**
 * The interface that lockbench uses for all Redis client libraries. A connection must not reconnect by itself, because
 * the library could then send a command twice.
 */
import type { Command, Reply } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';

/**
 * Callbacks for the result of one command: `reply` on success, `refuse` on a server error. Results arrive in command
 * order. If the connection is lost, neither callback is called.
 */
export interface ReplyHandler {
  reply(reply: Reply): void;
  refuse(message: string): void;
}

export interface RawConnection {
  /**
   * Adds a command to the queue. Returns true if the queue is so long that the caller should call `flush` immediately.
   */
  push(command: Command, handler: ReplyHandler): boolean;
  /** Writes all queued commands to the socket. */
  flush(): void;
  subscribe(channel: string): Promise<void>;
  unsubscribe(channel: string): Promise<void>;
  /**
   * Closes the connection immediately. No more events are emitted, but replies to earlier commands may still arrive.
   */
  destroy(): void;
}

/** Why a connection ended without a socket error. */
export type CloseCause = 'closed' | 'protocol';

/** Callbacks for the events of a connection. They are never called synchronously while the connection is created. */
export interface RawConnectionEvents {
  opened(): void;
  closed(reason: string, cause?: CloseCause): void;
  message(channel: string, payload: string): void;
}

/**
 * Opens a connection to a Redis server.
 * @param isOnlyServer True if the lock uses only one server. lockbench's own client flushes earlier in this case.
 */
export type Connector = (
  endpoint: NodeEndpoint,
  connectTimeoutMs: number,
  events: RawConnectionEvents,
  isOnlyServer: boolean,
) => RawConnection;

export type RawReply = Buffer | Error | string | number | null | readonly RawReply[];

/**
 * Passes a reply from a client library to `handler`. If the reply is a list that contains an error, passes only the
 * error.
 */
export function notify(handler: ReplyHandler, raw: RawReply): void {
  if (raw === null || typeof raw === 'number' || typeof raw === 'string') return handler.reply(raw);
  const error = findError(raw);
  if (error === null) handler.reply(toReply(raw));
  else handler.refuse(error.message);
}

function findError(raw: RawReply): Error | null {
  if (raw instanceof Error) return raw;
  if (!Array.isArray(raw)) return null;
  for (const item of raw as readonly RawReply[]) {
    const error = findError(item);
    if (error !== null) return error;
  }
  return null;
}

function toReply(raw: RawReply): Reply {
  if (Array.isArray(raw)) return (raw as readonly RawReply[]).map(toReply);
  return Buffer.isBuffer(raw) ? raw.toString() : (raw as string | number | null);
}
