/**
 * A gRPC client for one server. The packages etcd3 and @grpc/grpc-js are not used, because they may send a request
 * twice. Protocol: doc/PROTOCOL-HTTP2.md in the repository grpc/grpc.
 */
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { after, nowMs } from '../../base/clock.js';
import type { Deadlines, Expiring } from '../../base/deadlines.js';
import type { Failure } from '../../contract/index.js';
import { serverNameOption, type NodeEndpoint } from '../../servers/endpoint.js';
import { downFailure, resetFailure, timeoutFailure } from '../shared/failures.js';

export type GrpcAnswer = { readonly failure: null; readonly message: Buffer } | { readonly failure: Failure };

export interface ChannelEvents {
  up(): void;
  down(): void;
  refused?(): void;
}

export interface GrpcStream {
  send(message: Buffer): void;
  close(): void;
}

const reconnectMs = 50;

export class GrpcChannel {
  #session: ClientHttp2Session | null = null;
  #up = false;
  #closed = false;
  #stopTimer = (): void => {};

  constructor(
    private readonly endpoint: NodeEndpoint,
    private readonly connectTimeoutMs: number,
    private readonly deadlines: Deadlines,
    private readonly events: ChannelEvents,
  ) {
    this.#connect();
  }

  get up(): boolean {
    return this.#up;
  }

  /** Sends a request. Calls `done` exactly once with the answer or the failure, always asynchronously. */
  call(path: string, message: Buffer, timeoutMs: number, done: (answer: GrpcAnswer) => void): void {
    const stream = this.#open(path, { 'grpc-timeout': `${Math.ceil(timeoutMs)}m` });
    if (stream === null) return queueMicrotask(() => done({ failure: downFailure('there is no connection to etcd') }));
    new Call(stream, message, timeoutMs, this.deadlines, done);
  }

  /** Opens a stream for sending and receiving several messages. Returns null if there is no connection. */
  stream(path: string, onMessage: (message: Buffer) => void, onEnd: () => void): GrpcStream | null {
    const stream = this.#open(path, {});
    if (stream === null) return null;
    const frames = new Frames();
    stream.on('data', (data: Buffer) => frames.add(data).forEach(onMessage));
    stream.on('error', () => {});
    stream.once('close', onEnd);
    return {
      send: (message) => {
        if (stream.writable) stream.write(framed(message));
      },
      close: () => stream.close(constants.NGHTTP2_CANCEL),
    };
  }

  close(): void {
    this.#closed = true;
    this.#stopTimer();
    this.#session?.destroy();
  }

  #open(path: string, more: Readonly<Record<string, string>>): ClientHttp2Stream | null {
    const session = this.#session;
    if (!this.#up || session === null || session.destroyed || session.closed) return null;
    try {
      return session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        // With this header, etcd immediately answers with an error if the cluster has no leader. Otherwise, the request
        // would wait for a leader.
        hasleader: 'true',
        ...more,
      });
    } catch {
      return null;
    }
  }

  #connect(): void {
    const { host, port, tls } = this.endpoint;
    const session = connect(`${tls ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}`, {
      createConnection: () =>
        tls
          ? connectTls({ host, port, ALPNProtocols: ['h2'], ...serverNameOption(host) }).setNoDelay(true)
          : connectTcp({ host, port, noDelay: true }),
    });
    this.#session = session;
    this.#stopTimer = after(this.connectTimeoutMs, () => session.destroy());
    // Waits for the server's HTTP/2 settings. A TCP connection alone proves nothing, because the operating system
    // accepts it even for a frozen server.
    session.once('remoteSettings', () => {
      this.#stopTimer();
      this.#up = true;
      this.events.up();
    });
    session.on('error', () => {});
    // 'goaway' means that the server accepts no new requests on this connection. `close` lets the running requests
    // finish.
    session.once('goaway', () => session.close());
    session.once('close', () => this.#lost());
  }

  #lost(): void {
    const wasUp = this.#up;
    this.#up = false;
    this.#stopTimer();
    if (wasUp) this.events.down();
    else if (!this.#closed) this.events.refused?.();
    if (!this.#closed) this.#stopTimer = after(reconnectMs, () => this.#connect());
  }
}

class Call implements Expiring {
  dueMs = Infinity;
  answered = false;
  readonly #frames = new Frames();

  constructor(
    private readonly stream: ClientHttp2Stream,
    message: Buffer,
    private readonly timeoutMs: number,
    deadlines: Deadlines,
    private readonly done: (answer: GrpcAnswer) => void,
  ) {
    stream.on('response', (headers) => this.#status(headers));
    stream.on('data', (data: Buffer) => this.#data(data));
    stream.on('trailers', (headers) => this.#status(headers));
    stream.on('error', () => {});
    stream.once('close', () => this.#ended());
    stream.end(framed(message));
    deadlines.add(this, timeoutMs, nowMs());
  }

  /** Called when the request times out. The server may still execute the request. */
  expire(): void {
    this.#answer({ failure: timeoutFailure(this.timeoutMs) });
    this.stream.close(constants.NGHTTP2_CANCEL);
  }

  #data(data: Buffer): void {
    const [message] = this.#frames.add(data);
    if (message !== undefined) this.#answer({ failure: null, message });
  }

  #status(headers: Status): void {
    const failure = statusFailure(headers);
    if (failure !== null) this.#answer({ failure });
  }

  #ended(): void {
    // The error code REFUSED_STREAM guarantees that the server has not processed the request (RFC 9113, section 8.7).
    const refused = this.stream.rstCode === constants.NGHTTP2_REFUSED_STREAM;
    this.#answer({
      failure: refused ? downFailure('refused') : resetFailure('etcd ended the request without a reply'),
    });
  }

  #answer(answer: GrpcAnswer): void {
    if (this.answered) return;
    this.answered = true;
    this.done(answer);
  }
}

/** Each gRPC message begins with one byte for the compression flag, and four bytes for the length of the message. */
const headerBytes = 5;
/** A message above this size is treated as corrupt data. Real etcd messages are much smaller. */
const maxMessageBytes = 64 * 1024 * 1024;

export function framed(message: Buffer): Buffer {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

export class Frames {
  #rest: Buffer = Buffer.alloc(0);

  /**
   * Adds received data, and returns all messages that are complete. Keeps the beginning of an incomplete message for
   * the next call.
   */
  add(data: Buffer): Buffer[] {
    this.#rest = this.#rest.length === 0 ? data : Buffer.concat([this.#rest, data]);
    const messages: Buffer[] = [];
    while (this.#rest.length >= headerBytes) {
      const length = this.#rest.readUInt32BE(1);
      if (length > maxMessageBytes) throw new RangeError(`etcd sent a message of ${length} bytes, which is too long`);
      if (this.#rest.length < headerBytes + length) break;
      messages.push(this.#rest.subarray(headerBytes, headerBytes + length));
      this.#rest = this.#rest.subarray(headerBytes + length);
    }
    return messages;
  }
}

export type Status = Readonly<Record<string, unknown>>;

/** gRPC status codes with which etcd rejects a request without executing it. */
const rejectionCodes: ReadonlySet<number> = new Set([3, 5, 6, 7, 8, 9, 11, 12, 16]);
/** If etcd answers with one of these errors, it has not executed the request. */
const notForwarded = /no leader|proposal dropped|server stopped before|not capable|too many requests/;
/** Errors of a cluster that refuses all writes, because it needs a login or its database is full. */
const refusals = [
  [/permission denied|user name is empty|invalid auth token/, 'NOPERM'],
  [/database space exceeded/, 'OOM'],
] as const;
const unavailable = 14;
const unknown = 2;
const deadlineExceeded = 4;
/**
 * Matches the error of an etcd node that got no answer from the leader in time. The leader may still execute the
 * request.
 */
const timedOut = /request timed out/;

/**
 * Returns the error that the gRPC headers report, or null if the request succeeded. Sources: doc/statuscodes.md in the
 * repository grpc/grpc, and api/v3rpc/rpctypes/error.go in the etcd repository.
 */
export function statusFailure(headers: Status): Failure | null {
  const code = Number(headers['grpc-status'] ?? 0);
  if (code === 0) return null;
  const message = textOf(headers['grpc-message']);
  const wasNotForwarded = (code === unavailable || code === unknown) && notForwarded.test(message);
  if (wasNotForwarded) return { code: 'DOWN', fate: 'not-executed', message };
  if (code === deadlineExceeded || timedOut.test(message)) return { code: 'TIMEOUT', fate: 'maybe-executed', message };
  return {
    code: refusals.find(([pattern]) => pattern.test(message))?.[1] ?? 'ERR',
    fate: rejectionCodes.has(code) ? 'not-executed' : 'maybe-executed',
    message: `${message} (${code})`,
  };
}

function textOf(message: unknown): string {
  const text = typeof message === 'string' ? message : '';
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
