/**
 * Counts round trips as waits for a server. While a call is counted, its requests are held back until the client has
 * nothing more to send, and then they travel together. So the count is the factor by which a network's latency slows the
 * call, however the client splits its writes. It works for every protocol over TCP, and for gRPC.
 */
import type { ClientHttp2Stream } from 'node:http2';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Cancel } from '../contract/index.js';
import { delay, nowMs } from '../base/clock.js';

export type ServerStream = Socket | ClientHttp2Stream;
type WriteListener = (stream: ServerStream, data: Buffer, roundTrip: number) => void;

export interface WaitOptions {
  /** Time in ms after which held requests are sent, even if a server has not answered the earlier ones. */
  readonly longestHoldMs: number;
  /** Sockets that do not belong to the counted client. Default: none */
  readonly ignored?: WeakSet<object> | undefined;
  /** Ends the counting, for a call that never returns. */
  readonly cancel?: Cancel;
}

/** The client has nothing more to send if there was no traffic during this many timers of 1 ms. */
const quietTicks = 2;

let gate: Gate | null = null;
let onWrite: WriteListener | undefined;
let isWatching = false;

function isServerStream(stream: Duplex): stream is ServerStream {
  if (stream instanceof Socket) return stream.connecting || stream.remotePort !== undefined;
  return 'sentHeaders' in stream;
}

function bytesReadBy(stream: ServerStream): number {
  if (stream.destroyed) return 0;
  return stream instanceof Socket ? stream.bytesRead : (stream.session?.socket.bytesRead ?? 0);
}

function isAnswered(stream: ServerStream, bytesBefore: number): boolean {
  if (stream.destroyed) return true;
  // All gRPC calls share a socket, and the answer to a call closes its stream.
  if (!(stream instanceof Socket) && stream.writableEnded) return stream.closed;
  return bytesReadBy(stream) > bytesBefore;
}

class Gate {
  waits = 0;
  readonly #held = new Map<ServerStream, (() => void)[]>();
  /** The streams of the latest round trip, each with the number of bytes that it had read before. */
  readonly #sent = new Map<ServerStream, number>();
  #heldSinceMs = 0;
  #bytesRead = 0;
  #ticks = 0;

  constructor(private readonly options: WaitOptions) {}

  /** Returns false if the caller must send at once. The bare end of a stream only has to stay behind its data. */
  hold(stream: ServerStream, hasData: boolean, send: () => void): boolean {
    const earlier = this.#held.get(stream) ?? [];
    if (this.options.ignored?.has(stream) === true || (!hasData && earlier.length === 0)) return false;
    if (this.#held.size === 0) this.#heldSinceMs = nowMs();
    this.#held.set(stream, [...earlier, send]);
    this.#ticks = 0;
    return true;
  }

  /** Begins the next round trip, if the client waits for it. */
  tick(): void {
    const bytesRead = [...this.#sent.keys()].reduce((sum, stream) => sum + bytesReadBy(stream), 0);
    this.#ticks = bytesRead === this.#bytesRead ? this.#ticks + 1 : 0;
    this.#bytesRead = bytesRead;
    if (this.#held.size === 0) return;
    const isQuiet = this.#ticks >= quietTicks && [...this.#sent].every(([stream, bytes]) => isAnswered(stream, bytes));
    if (!isQuiet && nowMs() < this.#heldSinceMs + this.options.longestHoldMs) return;
    this.waits += 1;
    this.flush();
  }

  flush(): void {
    const held = [...this.#held];
    this.#held.clear();
    this.#sent.clear();
    for (const [stream, sends] of held) {
      this.#sent.set(stream, bytesReadBy(stream));
      stream.cork();
      for (const send of sends) send();
      stream.uncork();
    }
  }
}

/** Copies the data of a write, because a client may use its buffer again. Null if the write has no data. */
function dataIn([chunk, encoding]: readonly unknown[]): Buffer | null {
  if (chunk instanceof Uint8Array) return Buffer.from(chunk);
  if (typeof chunk !== 'string') return null;
  return Buffer.from(chunk, typeof encoding === 'string' ? (encoding as BufferEncoding) : 'utf8');
}

function intercept(method: 'write' | 'end'): void {
  const original = Reflect.get(Duplex.prototype, method) as (this: Duplex, ...args: unknown[]) => unknown;
  Reflect.set(Duplex.prototype, method, function intercepted(this: Duplex, ...args: unknown[]): unknown {
    if ((gate === null && onWrite === undefined) || !isServerStream(this)) return original.apply(this, args);
    const data = dataIn(args);
    if (data !== null) onWrite?.(this, data, (gate?.waits ?? 0) + 1);
    const send = original.bind(this, data ?? args[0], ...args.slice(1));
    if (gate?.hold(this, data !== null, send) !== true) return send();
    return method === 'write' ? true : this;
  });
}

/**
 * Prepares this thread for `countWaits`. Call it before a warm-up, because V8 then discards the optimised code of streams.
 * @param listener Gets each write to a server, with the number of its round trip within the counted call.
 */
export function watchWrites(listener?: WriteListener): void {
  onWrite = listener;
  if (isWatching) return;
  isWatching = true;
  intercept('write');
  intercept('end');
}

/** Runs `call`, and counts how often it waits for a server. No other client may work in this thread meanwhile. */
export async function countWaits<T>(
  call: () => Promise<T>,
  options: WaitOptions,
): Promise<{ readonly result: T; readonly waits: number }> {
  const own = new Gate(options);
  const isCounting = (): boolean => gate === own && options.cancel?.cancelled !== true;
  const stop = (): void => {
    if (gate === own) gate = null;
    own.flush();
  };
  const keepTicking = async (): Promise<void> => {
    while (isCounting()) {
      own.tick();
      await delay(1);
    }
    stop();
  };
  gate = own;
  void keepTicking();
  try {
    return { result: await call(), waits: own.waits };
  } finally {
    stop();
  }
}
