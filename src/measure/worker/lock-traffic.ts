/**
 * Counts the commands of a user's lock, and the errors that its servers send to it. Such a lock has its own
 * connections, and it may ignore an error, so that the lock only seems to be busy.
 */
import { errorMonitor, type EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import type { BackendName, NodeFailure } from '../../contract/index.js';
import type { Meter } from '../../backends/shared/client.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { errorsIn, statementsIn } from '../../backends/postgres/postgres-wire.js';
import { FailureCounts } from '../../backends/shared/failure-counts.js';
import { serverFailure } from '../../backends/shared/failures.js';
import { addressOf, socketsOfLockbench, watchConnections } from '../../base/user-code/connections.js';
import { hideSecrets } from '../../base/passwords.js';

/** An error reply is a line such as `-ERR syntax error`. */
const errorReply = /(?:^|\r\n)-([A-Z]{3,} [^\r]*)/g;
const minus = 0x2d;
const lineWithMinus = Buffer.from('\r\n-');
/** Errors that clients expect: redirections in a cluster, and refusals of the commands that set up a connection. */
const expected = /^(MOVED|ASK|NOPROTO|NOAUTH) |['`](hello|auth|info|client|setinfo|setname|maint_notifications)\b/i;

/** Locks on PostgreSQL use these errors to mean "busy": a duplicate key, a timeout, or a conflict between transactions. */
const busyCodes = /^(23505|23P01|55P03|57014|40...)$/;

/** The beginning of a command in the Redis protocol. */
const commandStart = /(?:^|\r\n)\*\d+\r\n\$\d+\r\n/g;

export class LockTraffic implements Meter {
  commands = 0;
  /** One write to a connection is a round trip. Writing the same to several servers is only one. */
  roundTrips = 0;
  /** Called if a server or the network has ended a connection. */
  onBreak = (): void => {};
  readonly #failures: readonly FailureCounts[];
  /** The last write. Null if a reply has arrived since then. */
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

  failures(): readonly NodeFailure[] {
    return this.#failures.flatMap((one, node) => one.list(node));
  }

  /** Wraps `push`, because a listener for `data` would take the data away from a client that reads it later. */
  #watch(socket: Socket, node: number): void {
    const { prototype } = Socket;
    socket.push = (chunk: unknown, encoding) => {
      this.#last = null;
      if (chunk === null && !socket.writableEnded) this.onBreak();
      if (Buffer.isBuffer(chunk)) this.#read(chunk, node);
      return prototype.push.call(socket, chunk, encoding);
    };
    (socket as EventEmitter).once(errorMonitor, () => this.onBreak());
    socket._write = (chunk: Buffer | string, encoding, done) => {
      if (!socketsOfLockbench.has(socket)) this.#wrote(chunk.toString('latin1'), node);
      prototype._write.call(socket, chunk, encoding, done);
    };
    socket._writev = (parts, done) => {
      if (!socketsOfLockbench.has(socket))
        this.#wrote(parts.map(({ chunk }) => (chunk as Buffer).toString('latin1')).join(''), node);
      prototype._writev!.call(socket, parts, done);
    };
  }

  /** Most replies are no errors. They are not parsed, so that the measured lock does not become slower. */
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
