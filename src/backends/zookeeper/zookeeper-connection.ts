/**
 * One TCP connection of a ZooKeeper session. It never reconnects: after a lost connection, the session creates another
 * `ZookeeperConnection`.
 */
import { connect, type Socket } from 'node:net';
import { after, nowMs } from '../../base/clock.js';
import { Deadlines, type Expiring } from '../../base/deadlines.js';
import { Fifo } from '../../base/fifo.js';
import { atTurnEnd } from '../../base/event-loop-turn.js';
import type { ZookeeperFailure } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { resetFailure, timeoutFailure } from '../shared/failures.js';
import {
  connectFrame,
  FrameReader,
  ops,
  readHandshake,
  readHead,
  readWatchedPath,
  failureOf,
  requestFrame,
  requests,
  watchXid,
  type SessionCredentials,
  type Op,
} from './zookeeper-wire.js';
import { errorText } from '../../base/error-text.js';

export interface ConnectionSettings {
  readonly endpoint: NodeEndpoint;
  readonly identity: SessionCredentials;
  readonly lastZxid: Buffer;
  /** The requested session timeout in ms. The server may choose another timeout. */
  readonly sessionTimeoutMs: number;
  /** Timeout in ms for opening the connection, including the handshake. */
  readonly openLimitMs: number;
}

export interface ConnectionEvents {
  /** Called when the server has answered the handshake. `sentMs` is the time at which the handshake was sent. */
  opened(session: SessionCredentials & { readonly timeoutMs: number }, sentMs: number): void;
  /** Called for each reply from the server. `zxid` is the latest transaction ID that the server has seen. */
  heard(zxid: Buffer): void;
  /** Called for each reply to a write. The reply proves that the server could reach a quorum of the cluster. */
  confirmed(sentMs: number): void;
  changed(path: string): void;
  failed(code: 'RESET' | 'TIMEOUT'): void;
  closed(reason: string): void;
}

const writes: ReadonlySet<Op> = new Set([ops.create, ops.delete]);
/** Heartbeats try to delete this nonexistent znode. Its parent is also missing, so no ACL can reject the request. */
const missingNode = '/lockbench-missing-node/heartbeat';

/** Receives either a failure or the server's answer. The other argument is null. */
export type OnFrame = (failure: ZookeeperFailure | null, frame: Buffer | null) => void;

class Request implements Expiring {
  dueMs = 0;
  answered = false;
  sentMs = Infinity;

  constructor(
    readonly xid: number,
    readonly op: Op,
    readonly timeoutMs: number,
    private readonly events: ConnectionEvents,
    private readonly done: OnFrame,
  ) {}

  settle(failure: ZookeeperFailure | null, frame: Buffer | null): void {
    if (this.answered) return;
    this.answered = true;
    this.done(failure, frame);
  }

  expire(): void {
    this.events.failed('TIMEOUT');
    this.settle({ ...timeoutFailure(this.timeoutMs), refusal: null }, null);
  }
}

export class ZookeeperConnection {
  readonly #socket: Socket;
  readonly #reader = new FrameReader();
  readonly #deadlines = new Deadlines();
  readonly #unanswered = new Fifo<Request>();
  #unwritten: { readonly frame: Buffer; readonly request: Request }[] = [];
  #opening = true;
  #closed = false;
  #xid = 0;
  #handshakeSentMs = 0;
  #settledListeners: (() => void)[] = [];
  readonly #stopOpenTimer: () => void;

  constructor(
    settings: ConnectionSettings,
    private readonly events: ConnectionEvents,
  ) {
    const { endpoint, openLimitMs } = settings;
    this.#socket = connect({ host: endpoint.host, port: endpoint.port, noDelay: true });
    this.#stopOpenTimer = after(openLimitMs, () =>
      this.end(`ZooKeeper did not open a session within ${openLimitMs} ms`),
    );
    this.#socket.on('connect', () => {
      this.#handshakeSentMs = nowMs();
      this.#socket.write(connectFrame(settings.identity, settings.lastZxid, settings.sessionTimeoutMs));
    });
    this.#socket.on('data', (chunk: Buffer) => this.#read(chunk));
    this.#socket.on('error', (error) => this.end(errorText(error)));
    this.#socket.on('close', () => this.end('ZooKeeper has closed the connection'));
  }

  send(op: Op, fields: Buffer, timeoutMs: number, done: OnFrame): void {
    this.#write(this.#newRequest(op, timeoutMs, done), fields);
  }

  /**
   * Sends a heartbeat, which is a write that changes nothing. Unlike a ping, a write gets an answer only if the server
   * can reach a quorum of the cluster.
   */
  sendHeartbeat(): void {
    const request = this.#newRequest(ops.delete, Infinity, () => {});
    // Setting this flag early keeps a lost heartbeat from being counted as a failed request.
    request.answered = true;
    this.#write(request, requests.delete(missingNode));
  }

  /** Resolves when all requests have been answered or have failed. */
  settled(): Promise<void> {
    if (this.#unanswered.length === 0) return Promise.resolve();
    return new Promise((resolve) => this.#settledListeners.push(resolve));
  }

  end(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopOpenTimer();
    this.#socket.destroy();
    this.#deadlines.close();
    for (let request = this.#unanswered.shift(); request !== undefined; request = this.#unanswered.shift()) {
      if (request.answered) continue;
      this.events.failed('RESET');
      request.settle({ ...resetFailure(reason), refusal: null }, null);
    }
    this.#notifySettled();
    this.events.closed(reason);
  }

  #newRequest(op: Op, timeoutMs: number, done: OnFrame): Request {
    this.#xid = (this.#xid + 1) & 0x7fffffff;
    return new Request(this.#xid, op, timeoutMs, this.events, done);
  }

  #write(request: Request, fields: Buffer): void {
    this.#unanswered.push(request);
    this.#unwritten.push({ frame: requestFrame(request.xid, request.op, fields), request });
    if (this.#unwritten.length === 1) atTurnEnd(() => this.#flush());
  }

  #flush(): void {
    const items = this.#unwritten;
    this.#unwritten = [];
    if (this.#closed) return;
    const writtenMs = nowMs();
    for (const { request } of items) {
      request.sentMs = writtenMs;
      this.#deadlines.add(request, request.timeoutMs, writtenMs);
    }
    this.#socket.write(Buffer.concat(items.map(({ frame }) => frame)));
  }

  #read(chunk: Buffer): void {
    try {
      for (const frame of this.#reader.push(chunk)) {
        if (this.#closed) return;
        if (this.#opening) this.#finishHandshake(frame);
        else this.#handleReply(frame);
      }
    } catch (error) {
      this.end((error as Error).message);
    }
  }

  #finishHandshake(frame: Buffer): void {
    this.#opening = false;
    this.#stopOpenTimer();
    this.events.opened(readHandshake(frame), this.#handshakeSentMs);
  }

  #handleReply(frame: Buffer): void {
    const { xid, zxid, error } = readHead(frame);
    if (xid === watchXid) return this.events.changed(readWatchedPath(frame));
    const request = this.#unanswered.shift();
    if (request?.xid !== xid)
      throw new Error(`ZooKeeper replied in the wrong order: request ${xid} before request ${request?.xid ?? 'none'}`);
    const failure = error === 0 ? null : failureOf(error);
    if (failure?.refusal !== 'expired' && failure?.refusal !== 'other') {
      this.events.heard(Buffer.from(zxid));
      if (writes.has(request.op)) this.events.confirmed(request.sentMs);
    }
    request.settle(failure, failure === null ? frame : null);
    if (this.#unanswered.length === 0) this.#notifySettled();
  }

  #notifySettled(): void {
    for (const resolve of this.#settledListeners.splice(0)) resolve();
  }
}
