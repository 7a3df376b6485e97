/** Pairs the requests on one connection of the user's lock with their replies. */
import type { Conversation, WireReply, WireRequest } from './conversation.js';
import { nowNs } from '../../base/clock.js';
import type { BackendName } from '../../contract/index.js';

export interface Exchange {
  readonly backend: BackendName;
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

/** A connection that buffers more than this many bytes or requests is no longer followed. */
const mostBuffered = 65_536;
/** A client sends the texts of its scripts among the first requests of a connection. */
const firstRequests = 100;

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
  ) {}

  /** Returns the number of requests that are complete now. */
  wrote(bytes: string): number {
    const before = this.#sent;
    for (const request of this.conversation?.sent(bytes) ?? []) {
      if (request.isForeign) this.stop();
      if (this.conversation === undefined) break;
      if (this.#sent++ < firstRequests) this.onEarlyRequest(request);
      if (request.hasReply)
        this.pending.push({ backend: this.backend, startNs: nowNs(), request, reply: null, endNs: Infinity });
    }
    if (this.pending.length > mostBuffered || Number(this.conversation?.buffered) > mostBuffered) this.stop();
    return this.#sent - before;
  }

  read(chunk: Buffer): void {
    const { backend, conversation } = this;
    for (const reply of conversation?.answered(chunk.toString('latin1')) ?? [])
      this.#end(
        reply.isNotification ? { backend, startNs: nowNs(), request: null, reply, endNs: 0 } : this.pending.shift(),
        reply,
      );
    if (Number(conversation?.buffered) > mostBuffered) this.stop();
  }

  /** Ends the open requests with `reply` or without any, and follows the connection no further. */
  stop(reply: WireReply | null = null): void {
    this.conversation = undefined;
    for (const exchange of this.pending.splice(0)) this.#end(exchange, reply);
  }

  #end(exchange: Exchange | undefined, reply: WireReply | null): void {
    if (exchange === undefined) return;
    exchange.reply = reply;
    exchange.endNs = nowNs();
    this.observer()?.ended(exchange);
  }
}
