/**
 * Observes the sockets that the user's lock code opens, and counts commands and error replies. Without this, a server
 * error that the lock ignores would look like a busy lock.
 */
import { errorMonitor, type EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import type { BackendName, NodeFailure } from '../../contract/index.js';
import type { Meter } from '../../backends/shared/client.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { errorsIn, statementsIn } from '../../backends/postgres/postgres-wire.js';
import { FailureCounts } from '../../backends/shared/failure-counts.js';
import { serverFailure } from '../../backends/shared/failures.js';
import { addressOf, socketsOfLockbench, watchConnections } from '../../user-code/connections.js';
import { hideSecrets } from '../../base/passwords.js';

/** An error reply is a line such as `-ERR syntax error`. */
const errorReply = /(?:^|\r\n)-([A-Z]{3,} [^\r]*)/g;
const minus = 0x2d;
const lineWithMinus = Buffer.from('\r\n-');
/** Harmless Redis errors: cluster redirections, and rejected commands during connection setup. */
const expected = /^(MOVED|ASK|NOPROTO|NOAUTH) |['`](hello|auth|info|client|setinfo|setname|maint_notifications)\b/i;

/**
 * PostgreSQL error codes that mean "the lock is busy": a duplicate key, a timeout, or a conflict between transactions.
 */
const busyCodes = /^(23505|23P01|55P03|57014|40...)$/;

/** The beginning of a command in the Redis protocol. */
const commandStart = /(?:^|\r\n)\*\d+\r\n\$\d+\r\n/g;

export class LockTraffic implements Meter {
  commands = 0;
  /**
   * Number of round trips. Each socket write counts as one, but the same data sent to several servers counts only once.
   */
  roundTrips = 0;
  /** Called if a server or the network has ended a connection. */
  onBreak = (): void => {};
  #isStopped = false;
  readonly #failures: readonly FailureCounts[];
  /** The last data that was sent, and the index of the receiving server. Reset to null when a reply arrives. */
  #last: { readonly text: string; readonly node: number } | null = null;

  /** Watches all new connections of this thread to `endpoints`. */
  constructor(
    endpoints: readonly NodeEndpoint[],
    private readonly backend: BackendName,
  ) {
    const addresses = endpoints.map(addressOf);
    this.#failures = endpoints.map(() => new FailureCounts());
    watchConnections((address, socket) => {
      if (addresses.includes(address)) this.#watch(socket, addresses.indexOf(address));
      return true;
    });
  }

  /** Stops counting, which costs some time for each request. */
  stop(): void {
    this.#isStopped = true;
  }

  failures(): readonly NodeFailure[] {
    return this.#failures.flatMap((one, node) => one.list(node));
  }

  /**
   * Observes the traffic of a socket. Wraps `socket.push`, because a `data` listener would consume data that the client
   * has not read yet.
   */
  #watch(socket: Socket, node: number): void {
    const { prototype } = Socket;
    const isCounted = (): boolean => !this.#isStopped && !socketsOfLockbench.has(socket);
    socket.push = (chunk: unknown, encoding) => {
      this.#last = null;
      if (chunk === null && !socket.writableEnded) this.onBreak();
      if (Buffer.isBuffer(chunk) && !this.#isStopped) this.#read(chunk, node);
      return prototype.push.call(socket, chunk, encoding);
    };
    (socket as EventEmitter).once(errorMonitor, () => this.onBreak());
    socket._write = (chunk: Buffer | string, encoding, done) => {
      if (isCounted()) this.#wrote(chunk.toString('latin1'), node);
      prototype._write.call(socket, chunk, encoding, done);
    };
    socket._writev = (parts, done) => {
      if (isCounted()) this.#wrote(parts.map(({ chunk }) => (chunk as Buffer).toString('latin1')).join(''), node);
      prototype._writev!.call(socket, parts, done);
    };
  }

  /**
   * Counts the error replies in the received data. Successful Redis replies are not parsed, to keep the overhead low.
   */
  #read(chunk: Buffer, node: number): void {
    const add = (message: string): void => this.#failures[node].add(serverFailure(hideSecrets(message), false));
    if (this.backend === 'redis' && (chunk[0] === minus || chunk.includes(lineWithMinus)))
      for (const [, message] of chunk.toString().matchAll(errorReply)) if (!expected.test(message)) add(message);
    for (const { isFatal, code, message } of this.backend === 'postgres' ? errorsIn(chunk) : [])
      if (isFatal) this.onBreak();
      else if (!busyCodes.test(code)) add(`ERR ${message}`);
  }

  #wrote(text: string, node: number): void {
    const count = this.backend === 'postgres' ? statementsIn(text) : (text.match(commandStart)?.length ?? 0);
    this.commands += count;
    if (count > 0 && (this.#last?.text !== text || this.#last.node === node)) this.roundTrips += 1;
    this.#last = { text, node };
  }
}
