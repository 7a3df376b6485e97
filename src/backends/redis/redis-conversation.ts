/** Splits the traffic of one Redis connection into commands and replies, and parses them only when they are read. */
import type { Command, Conversation, Reply, WireReply, WireRequest } from '../shared/conversation.js';
import { endOfReply, numberAt, readRequest, valueOfReply } from './redis-wire.js';

const subscription = /^[*>]\d+\r\n\$\d+\r\n[ps]?(?:un)?subscribe\r\n/i;
const message = /^\*[34]\r\n\$\d\r\n[ps]?message\r\n/;

class RedisRequest implements WireRequest {
  readonly hasReply = true;

  constructor(readonly bytes: string) {}

  get commands(): readonly Command[] {
    return [readRequest(this.bytes, 0)?.words ?? []];
  }
}

class RedisReply implements WireReply {
  constructor(
    readonly bytes: string,
    readonly isNotification: boolean,
  ) {}

  get content(): Reply {
    const { bytes } = this;
    if (this.isNotification) return { kind: 'notification', words: [valueOfReply(bytes)].flat(2).map(String) };
    if ('*%~>'.includes(bytes[0]) && bytes[1] !== '-') return { kind: 'list', length: numberAt(bytes, 0) };
    const value = valueOfReply(bytes);
    if (typeof value !== 'string') return { kind: 'nil' };
    return '-!'.includes(bytes[0])
      ? { kind: 'error', code: value.split(' ', 1)[0], message: value }
      : { kind: 'value', value };
  }
}

export class RedisConversation implements Conversation {
  #unsent = '';
  #unread = '';
  /** The commands about subscriptions that have no reply yet. Null before the first one. */
  #subscribing: number | null = null;

  get buffered(): number {
    return this.#unsent.length + this.#unread.length;
  }

  sent(chunk: string): readonly WireRequest[] {
    const bytes = this.#unsent + chunk;
    const requests: WireRequest[] = [];
    let at = 0;
    for (let end; bytes[at] === '*' && (end = endOfReply(bytes, at)) > 0; at = end) {
      const request = new RedisRequest(bytes.slice(at, end));
      if (subscription.test(request.bytes)) this.#subscribing = (this.#subscribing ?? 0) + 1;
      requests.push(request);
    }
    this.#unsent = bytes.slice(at);
    if (this.#unsent === '' || this.#unsent.startsWith('*')) return requests;
    this.#unsent = '';
    // Redis also takes a command as a plain line.
    const name = /^[\w.]+/.exec(bytes.slice(at))?.[0] ?? 'a request';
    return [...requests, { bytes: bytes.slice(at), commands: [[name]], hasReply: true, isForeign: true }];
  }

  answered(chunk: string): readonly WireReply[] {
    const bytes = this.#unread + chunk;
    const replies: WireReply[] = [];
    let at = 0;
    for (let end; (end = endOfReply(bytes, at)) > 0; at = end) {
      const reply = bytes.slice(at, end);
      if (this.#subscribing === null) replies.push(new RedisReply(reply, reply[0] === '>'));
      else if (!subscription.test(reply)) replies.push(new RedisReply(reply, reply[0] === '>' || message.test(reply)));
      // Redis confirms each channel of a command. The first confirmation stands for its reply.
      else if (this.#subscribing > 0) {
        this.#subscribing -= 1;
        replies.push(new RedisReply(reply, false));
      }
    }
    this.#unread = bytes.slice(at);
    return replies;
  }
}
