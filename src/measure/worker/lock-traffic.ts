/**
 * Observes the sockets that the user's lock code opens, and counts commands and error replies. Without this, a server
 * error that the lock ignores would look like a busy lock.
 */
import { errorMonitor, type EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { BackendName, NodeFailure } from '../../contract/index.js';
import type { Meter } from '../../backends/shared/client.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { errorsIn, statementsIn } from '../../backends/postgres/postgres-wire.js';
import { FailureCounts } from '../../backends/shared/failure-counts.js';
import { serverFailure } from '../../backends/shared/failures.js';
import { addressOf, socketsOfLockbench, watchConnections } from '../../user-code/connections.js';
import { nowNs } from '../../base/clock.js';
import { hideSecrets } from '../../base/passwords.js';
import { redisRejections } from './error-causes.js';
import { conversations } from '../../backends/conversations.js';
import { noteScripts } from './exchange-text.js';
import { Exchanges, type ExchangeObserver } from './exchanges.js';
import { nonAscii } from '../../backends/redis/client/resp.js';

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

/** A server that leaves a command without a reply for this long is unresponsive, if the lock then throws. */
const unresponsiveNs = 50e6;

/** The latest events on the connections to one server, as times in ns. */
interface ServerTimes {
  sentNs: number;
  repliedNs: number;
  failedNs: number;
  /** The first command since the latest reply. Infinity if there is none. */
  unansweredNs: number;
  /** True if the latest event was a failed connection, or a reply that the server cannot serve the command. */
  isFailing: boolean;
}

/** Returns one character for each byte, because the protocols give lengths in bytes. */
function latin1Of(chunk: Buffer | string, encoding: BufferEncoding): string {
  if (typeof chunk === 'string' && !nonAscii.test(chunk)) return chunk;
  return (typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk).toString('latin1');
}

export class LockTraffic implements Meter {
  commands = 0;
  /**
   * Number of round trips. Each socket write counts as one, but the same data sent to several servers counts only once.
   */
  roundTrips = 0;
  /** Called if a server or the network has ended a connection. */
  onBreak = (): void => {};
  /** Receives each command with its reply. */
  observer: ExchangeObserver | null = null;
  /** The lock's open connections. */
  readonly connections = new Set<Exchanges>();
  #isStopped = false;
  readonly #failures: readonly FailureCounts[];
  readonly #times: readonly ServerTimes[];
  /** The last data that was sent, and the index of the receiving server. Reset to null when a reply arrives. */
  #last: { readonly text: string; readonly node: number } | null = null;

  /** Watches all new connections of this thread to `endpoints`. */
  constructor(
    endpoints: readonly NodeEndpoint[],
    private readonly backend: BackendName,
  ) {
    const addresses = endpoints.map(addressOf);
    this.#failures = endpoints.map(() => new FailureCounts());
    this.#times = endpoints.map(() => ({
      sentNs: 0,
      repliedNs: 0,
      failedNs: 0,
      unansweredNs: Infinity,
      isFailing: false,
    }));
    watchConnections((address, socket) => {
      if (addresses.includes(address)) this.#watch(socket, addresses.indexOf(address));
      return true;
    });
  }

  /** Stops counting, which costs some time for each request. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Time of the lock's latest write to any server, in ns. */
  get sentNs(): number {
    return Math.max(...this.#times.map(({ sentNs }) => sentNs));
  }

  failures(): readonly NodeFailure[] {
    return this.#failures.flatMap((one, node) => one.list(node));
  }

  /**
   * Returns whether enough servers to grant the lock have replied without an error since `ns`. That is a majority of a
   * quorum, and otherwise every server that the lock uses.
   */
  wasAnsweredSince(ns: number, isQuorum: boolean): boolean {
    const hasReplied = ({ repliedNs, failedNs }: ServerTimes): boolean => repliedNs > ns && failedNs < ns;
    const replying = this.#times.filter(hasReplied).length;
    if (isQuorum) return replying > this.#times.length / 2;
    const used = this.#times.filter(({ sentNs, repliedNs, failedNs }) => sentNs > ns || failedNs > repliedNs);
    return replying > 0 && used.every(hasReplied);
  }

  /** Returns whether an acquire that began at `ns` lacked the servers that it needs, whatever error the lock threw. */
  hasLostServersSince(ns: number, isQuorum: boolean): boolean {
    const isLost = ({ isFailing, repliedNs, sentNs, unansweredNs }: ServerTimes): boolean =>
      isFailing || (repliedNs < ns && sentNs > ns && nowNs() - unansweredNs > unresponsiveNs);
    const lost = this.#times.filter(isLost).length;
    return isQuorum ? lost >= this.#times.length / 2 : lost > 0 && !this.wasAnsweredSince(ns, false);
  }

  /** @param isFailure False if the server has closed an idle connection, as it does after QUIT. */
  #onBroken(node: number, isFailure = true): void {
    this.#times[node].failedNs = nowNs();
    this.#times[node].isFailing ||= isFailure;
    this.onBreak();
  }

  /**
   * Observes the traffic of a socket. Wraps `socket.push`, because a `data` listener would consume data that the client
   * has not read yet.
   */
  #watch(socket: Socket, node: number): void {
    const [push, write] = [socket.push.bind(socket), socket._write.bind(socket)];
    const writeParts = socket._writev?.bind(socket);
    const isCounted = (): boolean => !this.#isStopped && !socketsOfLockbench.has(socket);
    const exchanges = new Exchanges(this.backend, conversations[this.backend]?.(), () => this.observer, noteScripts);
    const wrote = (text: string): void => {
      this.observer?.beforeChange();
      this.#wrote(text, node);
      exchanges.wrote(text);
    };
    let isReplyDue = false;
    socket.push = (chunk: unknown, encoding) => {
      this.observer?.beforeChange();
      this.#last = null;
      if (chunk === null && !socket.writableEnded) this.#onBroken(node, isReplyDue);
      isReplyDue = false;
      if (Buffer.isBuffer(chunk) && !this.#isStopped) this.#read(chunk, node);
      if (Buffer.isBuffer(chunk) && isCounted()) exchanges.read(chunk);
      return push(chunk, encoding);
    };
    (socket as EventEmitter).once(errorMonitor, () => this.#onBroken(node));
    socket.once('connect', () => {
      this.observer?.beforeChange();
      if (isCounted()) this.connections.add(exchanges);
    });
    socket.once('close', () => {
      this.observer?.beforeChange();
      exchanges.stop();
      this.connections.delete(exchanges);
    });
    socket._write = (chunk: Buffer | string, encoding, done) => {
      if (isCounted()) wrote(latin1Of(chunk, encoding));
      isReplyDue = true;
      write(chunk, encoding, done);
    };
    socket._writev = (parts, done) => {
      if (isCounted()) wrote(parts.map((part) => latin1Of(part.chunk as Buffer | string, part.encoding)).join(''));
      isReplyDue = true;
      writeParts?.(parts, done);
    };
  }

  /**
   * Counts the error replies in the received data.
   */
  #read(chunk: Buffer, node: number): void {
    const times = this.#times[node];
    times.repliedNs = nowNs();
    times.unansweredNs = Infinity;
    times.isFailing = false;
    const add = (message: string): void => {
      const failure = serverFailure(hideSecrets(message), false);
      if (failure.code !== 'NOSCRIPT') times.failedNs = times.repliedNs;
      times.isFailing ||= redisRejections.test(message);
      this.#failures[node].add(failure);
    };
    if (this.backend === 'redis' && (chunk[0] === minus || chunk.includes(lineWithMinus)))
      for (const [, message] of chunk.toString().matchAll(errorReply)) if (!expected.test(message)) add(message);
    for (const { isFatal, code, message } of this.backend === 'postgres' ? errorsIn(chunk) : [])
      if (isFatal) this.#onBroken(node);
      else if (!busyCodes.test(code)) add(`ERR ${message}`);
  }

  #wrote(text: string, node: number): void {
    const count = this.backend === 'postgres' ? statementsIn(text) : (text.match(commandStart)?.length ?? 0);
    this.commands += count;
    const times = this.#times[node];
    times.sentNs = nowNs();
    times.unansweredNs = Math.min(times.unansweredNs, times.sentNs);
    if (count > 0 && (this.#last?.text !== text || this.#last.node === node)) this.roundTrips += 1;
    this.#last = { text, node };
  }
}
