/** Splits the traffic of one Redis connection into commands and replies, and parses them only when they are read. */
import type { Command, Conversation, Reply, WireReply, WireRequest } from '../shared/conversation.js';
import { endOfReply, numberAt, readRequest, valueOfReply } from './redis-wire.js';

const subscription = /^[*>]\d+\r\n\$\d+\r\n[ps]?(?:un)?subscribe\r\n/i;
const aboutScript = /^\*\d+\r\n\$\d+\r\n(?:EVAL|FCALL|SCRIPT)/i;
const loadsScript = /^\*\d+\r\n\$6\r\nSCRIPT/i;
const message = /^\*[34]\r\n\$\d\r\n[ps]?message\r\n/;

/** Matches a short list of one-line replies, such as those of EXEC, which say whether the lock was acquired. */
const shortList = /^\*[1-3]\r\n(([:+].*|_|\$-1)\r\n)+$/;

const longReply = 65_536;

/** Parses a reply that is no notification. */
export function contentOf(bytes: string): Reply {
  if ('*%~>'.includes(bytes[0]) && bytes[1] !== '-') {
    const items = shortList.test(bytes) ? bytes.match(/.+\r\n/g)?.slice(1) : undefined;
    return { kind: 'list', length: numberAt(bytes, 0), ...(items && { items: items.map(contentOf) }) };
  }
  const value = valueOfReply(bytes);
  if (typeof value !== 'string') return { kind: 'nil' };
  if ('-!'.includes(bytes[0])) return { kind: 'error', code: value.split(' ', 1)[0], message: value };
  if (bytes[0] === ':') return { kind: 'value', value, meaning: 'number' };
  return bytes[0] === '+' ? { kind: 'value', value, meaning: 'name' } : { kind: 'value', value };
}

class RedisRequest implements WireRequest {
  readonly hasReply = true;

  constructor(readonly bytes: string) {}

  get head(): string {
    const { bytes } = this;
    const start = bytes.indexOf('$');
    const end = endOfReply(bytes, start);
    if (!aboutScript.test(bytes)) return bytes.slice(start, end);
    return loadsScript.test(bytes) ? bytes : bytes.slice(start, endOfReply(bytes, end));
  }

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
    if (!this.isNotification) return contentOf(this.bytes);
    return { kind: 'notification', words: [valueOfReply(this.bytes)].flat(2).map(String) };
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
    // Parsing a long reply again after each of its chunks would take quadratic time.
    if (this.#unread.length > longReply && !chunk.endsWith('\n')) {
      this.#unread = bytes;
      return [];
    }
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
