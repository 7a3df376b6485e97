/**
 * Observes the sockets that the user's lock code opens, and counts commands and error replies. Without this, a server
 * error that the lock ignores would look like a busy lock.
 */
import { errorMonitor, type EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { BackendName, NodeFailure } from '../contract/index.js';
import type { Meter } from './shared/client.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { errorsIn, statementsIn } from './postgres/postgres-wire.js';
import { FailureCounts } from './shared/failure-counts.js';
import { harmlessRedisErrors, redisRejections, serverFailure } from './shared/failures.js';
import { addressOf, socketsOfLockbench, watchConnections } from '../user-code/connections.js';
import { nowNs } from '../base/clock.js';
import { hideSecrets } from '../base/passwords.js';
import { conversations } from './conversations.js';
import { noteScripts } from './shared/exchange-text.js';
import { Exchanges, firstRequests, type ExchangeObserver } from './shared/exchanges.js';
import { watchEtcdCalls } from './etcd/etcd-conversation.js';

/** An error reply is a line such as `-ERR syntax error`. */
const errorReply = /(?:^|\r\n)-([A-Z]{3,} [^\r]*)/g;
const minus = 0x2d;
const lineWithMinus = Buffer.from('\r\n-');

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
export function latin1Of(chunk: Buffer | string, encoding: BufferEncoding): string {
  if (typeof chunk === 'string' && Buffer.byteLength(chunk) === chunk.length) return chunk;
  return (typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk).toString('latin1');
}

/**
 * Observes a stream. Wraps `push`, because a `data` listener would consume data that the client has not read yet.
 * @param isSkipped Returns true while only the end of the stream matters.
 */
function tap(
  stream: Duplex,
  isSkipped: () => boolean,
  onWrite: (bytes: string) => void,
  onRead: (chunk: Buffer | null) => void,
): void {
  const [push, write] = [stream.push.bind(stream), stream._write.bind(stream)];
  const writeParts = stream._writev?.bind(stream);
  stream.push = (chunk: unknown, encoding) => {
    if (chunk === null || (!isSkipped() && Buffer.isBuffer(chunk))) onRead(chunk);
    return push(chunk, encoding);
  };
  stream._write = (chunk: Buffer | string, encoding, done) => {
    if (!isSkipped()) onWrite(latin1Of(chunk, encoding));
    write(chunk, encoding, done);
  };
  stream._writev = (parts, done) => {
    if (!isSkipped()) onWrite(parts.map((part) => latin1Of(part.chunk as Buffer | string, part.encoding)).join(''));
    writeParts?.(parts, done);
  };
}

export class LockTraffic implements Meter {
  commands = 0;
  /**
   * Number of round trips. Each socket write counts as one, but the same data sent to several servers counts only once.
   */
  roundTrips = 0;
  /** Time of the lock's latest write to any server, in ns. */
  sentNs = 0;
  /** Called if a server or the network has ended a connection. */
  onBreak = (): void => {};
  /** Receives each command with its reply. */
  observer: ExchangeObserver | null = null;
  /** The lock's open connections. */
  readonly connections = new Set<Exchanges>();
  #isStopped = false;
  #isFollowing = true;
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
    if (backend === 'etcd')
      watchEtcdCalls(
        () => this.observer,
        (stream, exchanges) => this.#watchCall(stream, exchanges),
      );
  }

  /** Stops counting, which costs some time for each request. */
  stop(): void {
    this.#isStopped = true;
  }

  /** While it is off, only the first requests of each connection are decoded, which have its scripts and statements. */
  follow(isOn: boolean): void {
    this.#isFollowing = isOn;
    if (!isOn) this.observer = null;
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

  #watch(socket: Socket, node: number): void {
    const isCounted = (): boolean => !this.#isStopped && !socketsOfLockbench.has(socket);
    const { backend } = this;
    const exchanges = new Exchanges(backend, conversations[backend]?.(), () => this.observer, noteScripts, node);
    let isReplyDue = false;
    const onWrite = (text: string): void => {
      isReplyDue = true;
      if (!isCounted()) return;
      this.#wrote(text, node, exchanges);
      const times = this.#times[node];
      times.sentNs = this.sentNs;
      times.unansweredNs = Math.min(times.unansweredNs, times.sentNs);
    };
    const isSkipped = (): boolean => this.#isStopped || (!this.#isFollowing && exchanges.maySkip);
    tap(socket, isSkipped, onWrite, (chunk) => {
      this.observer?.beforeChange();
      this.#last = null;
      if (chunk === null && !socket.writableEnded) this.#onBroken(node, isReplyDue);
      isReplyDue = false;
      if (chunk !== null) this.#read(chunk, node);
      if (!isCounted()) this.#forget(exchanges);
      else if (chunk !== null) exchanges.read(chunk, this.#times[node].repliedNs);
    });
    (socket as EventEmitter).once(errorMonitor, () => this.#onBroken(node));
    socket.once('connect', () => {
      this.observer?.beforeChange();
      if (isCounted()) this.connections.add(exchanges);
    });
    socket.once('close', () => this.#closed(exchanges));
  }

  /** Observes a gRPC call. Its socket shows no data, because Node's HTTP/2 reads and writes it in native code. */
  #watchCall(stream: Duplex, exchanges: Exchanges): void {
    if (this.#isStopped || (!this.#isFollowing && this.commands >= firstRequests)) return;
    this.connections.add(exchanges);
    tap(
      stream,
      () => false,
      (text) => this.#wrote(text, 0, exchanges),
      (chunk) => {
        this.observer?.beforeChange();
        if (chunk !== null) exchanges.read(chunk);
      },
    );
    stream.once('close', () => this.#closed(exchanges));
  }

  /** A client of lockbench claims its socket only after it has sent its first commands. */
  #forget(exchanges: Exchanges): void {
    exchanges.pending.length = 0;
    this.connections.delete(exchanges);
  }

  #closed(exchanges: Exchanges): void {
    this.observer?.beforeChange();
    exchanges.stop();
    this.connections.delete(exchanges);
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
      for (const [, message] of chunk.toString().matchAll(errorReply))
        if (!harmlessRedisErrors.test(message)) add(message);
    for (const { isFatal, code, message } of this.backend === 'postgres' ? errorsIn(chunk) : [])
      if (isFatal) this.#onBroken(node);
      else if (!busyCodes.test(code)) add(`ERR ${message}`);
  }

  #wrote(text: string, node: number, exchanges: Exchanges): void {
    this.observer?.beforeChange();
    this.sentNs = nowNs();
    let count = exchanges.wrote(text, this.sentNs);
    if (this.backend === 'postgres') count = statementsIn(text);
    if (this.backend === 'redis' && !exchanges.isFollowed) count = text.match(commandStart)?.length ?? 0;
    this.commands += count;
    if (count > 0 && (this.#last?.text !== text || this.#last.node === node)) this.roundTrips += 1;
    this.#last = { text, node };
  }
}
