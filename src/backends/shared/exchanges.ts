/** Pairs the requests on one connection of the user's lock with their replies. */
import { crc32 } from 'node:zlib';
import type { Conversation, Reply, WireReply, WireRequest } from './conversation.js';
import { nowNs } from '../../base/clock.js';
import type { BackendName } from '../../contract/index.js';

export interface Exchange {
  readonly backend: BackendName;
  /** The index of the server that got the request. Missing if unknown. */
  readonly server?: number | undefined;
  readonly startNs: number;
  /** Null for a notification. */
  readonly request: WireRequest | null;
  /** Null until the reply has arrived, and if the connection closed before that. */
  reply: WireReply | null;
  endNs: number;
}

export interface ExchangeObserver {
  /** Called before data or the end of a connection changes what is known. */
  beforeChange(): void;
  ended(exchange: Exchange): void;
}

/** A connection that buffers more bytes or requests is no longer followed. A string cannot be much longer. */
const mostBuffered = { bytes: 2 ** 28, requests: 65_536 };
/** Above these lengths, a reply and a text in it are kept only in part. */
const longestKept = { reply: 65_536, text: 2000 };
/** A client sends the texts of its scripts among the first requests of a connection. */
export const firstRequests = 100;

/** Copies a reply without its long texts, because a log keeps thousands of replies. A checksum tells them apart. */
function abridged({ isNotification, content }: WireReply): WireReply {
  const cut = (_: string, part: unknown): unknown =>
    typeof part === 'string' && part.length > longestKept.text ? part.slice(0, longestKept.text) + crc32(part) : part;
  return { bytes: '', isNotification, content: JSON.parse(JSON.stringify(content, cut)) as Reply };
}

export class Exchanges {
  /** The requests without a reply, the oldest first. */
  readonly pending: Exchange[] = [];
  #sent = 0;

  /** @param onEarlyRequest Gets the first requests of the connection. */
  constructor(
    private readonly backend: BackendName,
    private conversation: Conversation | undefined,
    private readonly observer: () => ExchangeObserver | null,
    private readonly onEarlyRequest: (request: WireRequest) => void = () => {},
    private readonly server?: number,
  ) {}

  get isFollowed(): boolean {
    return this.conversation !== undefined;
  }

  /** True if later data can be left out: the set-up of the connection is known, and no request or reply is under way. */
  get maySkip(): boolean {
    if (this.conversation === undefined) return true;
    return this.#sent >= firstRequests && this.pending.length === 0 && !this.conversation.buffered;
  }

  /** Returns the number of requests that are complete now. */
  wrote(bytes: string, startNs = nowNs()): number {
    const { backend, server } = this;
    const before = this.#sent;
    for (const request of this.conversation?.sent(bytes) ?? []) {
      if (request.isForeign) this.stop();
      if (this.conversation === undefined) break;
      if (this.#sent++ < firstRequests) this.onEarlyRequest(request);
      if (request.hasReply) this.pending.push({ backend, server, startNs, request, reply: null, endNs: Infinity });
    }
    if (this.pending.length > mostBuffered.requests || Number(this.conversation?.buffered) > mostBuffered.bytes)
      this.stop();
    return this.#sent - before;
  }

  read(chunk: Buffer, ns = nowNs()): void {
    const { backend, conversation } = this;
    const isLong = Number(conversation?.buffered) > longestKept.reply;
    for (const reply of conversation?.answered(chunk.toString('latin1')) ?? [])
      this.#end(
        reply.isNotification ? { backend, startNs: ns, request: null, reply, endNs: 0 } : this.pending.shift(),
        isLong ? abridged(reply) : reply,
        ns,
      );
    if (Number(conversation?.buffered) > mostBuffered.bytes) this.stop();
  }

  /** Ends the open requests with `reply` or without any, and follows the connection no further. */
  stop(reply: WireReply | null = null): void {
    this.conversation = undefined;
    for (const exchange of this.pending.splice(0)) this.#end(exchange, reply, nowNs());
  }

  #end(exchange: Exchange | undefined, reply: WireReply | null, ns: number): void {
    if (exchange === undefined) return;
    exchange.reply = reply;
    exchange.endNs = ns;
    this.observer()?.ended(exchange);
  }
}
