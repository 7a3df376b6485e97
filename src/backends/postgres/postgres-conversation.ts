/** Splits the traffic of one PostgreSQL connection into requests and replies. A request ends with a query or a Sync. */
import type { Conversation, Reply, WireReply, WireRequest } from '../shared/conversation.js';
import { commandsIn, integerAt, messagesIn, serverErrorOf, valuesAt, type WireMessage } from './postgres-wire.js';

/** The first message of a session has the major version of the protocol where a request for encryption has 1234. */
const protocolVersion = 3;
/** The length of a request for encryption. */
const encryptionBytes = 8;

class PostgresReply implements WireReply {
  constructor(
    readonly bytes: string,
    readonly isNotification: boolean,
  ) {}

  /** A reply ends with ReadyForQuery, whose last byte is the state of the transaction. */
  get isInTransaction(): boolean {
    return this.bytes.endsWith('T');
  }

  get content(): Reply {
    const messages = messagesIn(this.bytes);
    const [error, row, tag = ''] = ['E', 'D', 'C'].map((type) => messages.findLast((one) => one.type === type)?.body);
    if (this.isNotification) return { kind: 'notification', words: messages[0].body.slice(4).split('\0', 2) };
    if (error !== undefined) return { kind: 'error', ...serverErrorOf(error) };
    const [, command = '', count] = /^([A-Z ]*[A-Z])(?:(?: \d+)? (\d+))?\0/.exec(tag) ?? [];
    const cells = row ? valuesAt(row, 0) : [];
    return { kind: 'rows', command, count: count === undefined ? null : Number(count), cells };
  }
}

export class PostgresConversation implements Conversation {
  #state: 'new' | 'encrypted' | 'open' = 'new';
  #unsent = '';
  #unread = '';
  /** The messages of the current reply so far. */
  #reply = '';
  /** The texts of the prepared statements, by their names. */
  readonly #statements = new Map<string, string>();

  get buffered(): number {
    return this.#unsent.length + this.#unread.length + this.#reply.length;
  }

  sent(chunk: string): readonly WireRequest[] {
    this.#unsent += chunk;
    if (this.#state !== 'open') return this.#opening();
    const requests: WireRequest[] = [];
    let batch: WireMessage[] = [];
    let length = 0;
    for (const message of messagesIn(this.#unsent)) {
      batch.push(message);
      length += message.bytes.length;
      // Parse, Bind, Describe, Execute, Close and CopyData do not end a request.
      if ('PBDECd'.includes(message.type)) continue;
      const hasReply = message.type === 'Q' || message.type === 'S';
      requests.push({ bytes: this.#take(length), commands: commandsIn(batch, this.#statements), hasReply });
      [batch, length] = [[], 0];
    }
    return requests;
  }

  answered(chunk: string): readonly WireReply[] {
    // Before the session opens, the server answers only a request for encryption, with a single letter.
    if (this.#state !== 'open') return [];
    const replies: WireReply[] = [];
    this.#unread += chunk;
    for (const { type, bytes } of messagesIn(this.#unread)) {
      this.#unread = this.#unread.slice(bytes.length);
      if (type === 'A') replies.push(new PostgresReply(bytes, true));
      else this.#reply += bytes;
      if (type !== 'Z') continue;
      replies.push(new PostgresReply(this.#reply, false));
      this.#reply = '';
    }
    return replies;
  }

  #take(length: number): string {
    const bytes = this.#unsent.slice(0, length);
    this.#unsent = this.#unsent.slice(length);
    return bytes;
  }

  /** Handles the first messages of a client, which have no type letter and begin with a small length. */
  #opening(): readonly WireRequest[] {
    if (this.#unsent === '') return [];
    if (!this.#unsent.startsWith('\0')) this.#state = 'encrypted';
    if (this.#state === 'encrypted')
      return [{ bytes: this.#take(Infinity), commands: [], hasReply: false, isForeign: true }];
    const length = Math.max(encryptionBytes, integerAt(this.#unsent, 0, 4));
    if (this.#unsent.length < length) return [];
    if (integerAt(this.#unsent, 4, 2) === protocolVersion) this.#state = 'open';
    return [{ bytes: this.#take(length), commands: [], hasReply: this.#state === 'open' }, ...this.sent('')];
  }
}
