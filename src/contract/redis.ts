/**
 * The Redis client that lock implementations use. If a command fails, the client reports whether Redis may have
 * executed the command.
 */

/** A reply from Redis. The Redis value nil is returned as null. */
export type Reply = string | number | null | readonly Reply[];

/**
 * The reason why a command failed.
 * - TIMEOUT, DOWN, RESET: Redis did not reply
 * - ERR: Redis returned an error that is not in this list
 * - all other codes: Redis returned the error with this code
 */
export type FailureCode =
  | 'TIMEOUT'
  | 'DOWN'
  | 'RESET'
  | 'NOSCRIPT'
  | 'READONLY'
  | 'LOADING'
  | 'BUSY'
  | 'OOM'
  | 'MISCONF'
  | 'NOREPLICAS'
  | 'NOPERM'
  | 'ERR';

export interface Failure {
  readonly code: FailureCode;
  /**
   * `maybe-executed` means that Redis may have executed the command. For example, the lock's key may have been set
   * although the acquire failed.
   */
  readonly fate: 'not-executed' | 'maybe-executed';
  readonly message: string;
  /** The error that the user's own lock has thrown. Default: none */
  readonly cause?: unknown;
}

/**
 * Receives the reply to a command. Called exactly once, and never before `send` has returned. `tag` is the value that
 * was passed to `send`.
 */
export type OnReply = (tag: number, failure: Failure | null, reply: Reply) => void;

/** A Lua script for Redis. */
export interface ScriptDecl {
  readonly name: string;
  readonly lua: string;
  /** SHA-1 hash of `lua` in hexadecimal, for the command EVALSHA. */
  readonly sha: string;
  readonly keys: number;
}

/** A Redis command. Its encoding is cached, so reuse the object to send the same command to several servers. */
export interface Command {
  readonly name: string;
  readonly args: readonly (string | number)[];
  readonly script?: ScriptDecl;
}

/**
 * A connection to Redis that reconnects automatically. Commands are executed in the order in which they were sent. No
 * command is ever sent twice.
 */
export interface RedisConnection {
  /**
   * Number of connections that have been opened so far. It grows after each reconnect and each failover. 0 before the
   * first connection.
   */
  readonly connectionNumber: number;
  /** True if the connection is usable. Otherwise, `send` fails immediately with the code DOWN. */
  readonly up: boolean;
  /** Sends one command. After `timeoutMs` without a reply, the command fails with the code TIMEOUT. */
  send(command: Command, timeoutMs: number, tag: number, done: OnReply): void;
  /**
   * Sends several commands without other commands in between. `done` receives an array with all replies, or the first
   * failure.
   */
  group(commands: readonly Command[], timeoutMs: number, tag: number, done: OnReply): void;
  /**
   * Waits for the late replies to commands that have timed out. Resolves when all replies have arrived, or when the
   * connection is closed.
   */
  settled(): Promise<void>;
}

/**
 * A Redis server that is identified by its role, such as "the primary". After a failover, the same object is connected
 * to the new primary.
 */
export interface RedisNode {
  readonly index: number;
  /**
   * Index of the server that currently has this role. Differs from `index` after a Redis Sentinel failover.
   * Default: `index`
   */
  readonly serverIndex?: number;
  readonly shared: RedisConnection;
  /**
   * Opens a separate connection. Use it for commands such as WAIT, because they block all later commands on their
   * connection. Rejects if the request is cancelled or the server is down.
   */
  borrow(cancel: Cancel): Promise<{ readonly lane: RedisConnection; giveBack(): void }>;
  /** Calls the listener each time the connection is opened or lost. Returns a function that removes the listener. */
  onIncarnation(listener: (incarnation: number, up: boolean) => void): () => void;
  /**
   * Subscribes to a channel, and returns a function that unsubscribes. After a lost connection, messages may be
   * missing. `onState` is then called with 'gap'. If the server rejects the subscription, it also gets the error reply.
   */
  subscribe(
    channel: string,
    onMessage: (payload: string) => void,
    onState: (state: 'live' | 'gap', rejection?: Failure) => void,
  ): () => void;
}

/**
 * Tells an operation that it has been cancelled. This interface is used instead of AbortSignal, which is too slow for a
 * benchmark.
 */
export interface Cancel {
  readonly cancelled: boolean;
  /**
   * Calls the listener when the operation is cancelled, or immediately if it is already cancelled. Returns a function
   * that removes the listener.
   */
  onCancel(listener: () => void): () => void;
}
