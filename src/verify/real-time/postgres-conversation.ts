/**
 * Splits the traffic of one PostgreSQL connection into requests and replies. Each command is an array of the SQL
 * statement and its parameters.
 */
import {
  commandsIn,
  integerAt,
  messagesIn,
  serverErrorOf,
  valueText,
  wireMessage,
  type WireMessage,
} from '../../backends/postgres/postgres-wire.js';
import type { Answer, Conversation, Sent } from './conversation.js';
import { endsTransaction, readSql, type SqlStatement } from '../../base/sql/read-sql.js';

const failing = 'SELECT "an error that lockbench causes on purpose"';
/** In the PostgreSQL protocol, the code of an encryption request has this value in its upper 16 bits. */
const encryptionCode = 1234;
/** The tests never inject errors into statements that end a transaction or a part of it. */
const isEnd = (one: SqlStatement): boolean => endsTransaction(one) || one.verb === 'rollback-to';

/** Returns a request that fails, in place of one that ends with this message. */
export const failingRequest = (last: WireMessage): string =>
  last.type === 'Q' ? wireMessage('Q', `${failing}\0`) : wireMessage('P', `\0${failing}\0\0\0`) + last.bytes;

const passed = (bytes: string, replies = 0): Sent => ({ bytes, commands: [], replies, refused: null });

export class PostgresConversation implements Conversation {
  #state: 'new' | 'asks-for-encryption' | 'encrypted' | 'open' = 'new';
  #unread = '';
  #unanswered = '';
  /** The texts of the prepared statements, by their names. */
  readonly #statements = new Map<string, string>();
  /** The server messages received so far for the current reply. */
  #reply: WireMessage[] = [];

  sent(chunk: string): readonly Sent[] {
    if (this.#state === 'encrypted') return [passed(chunk)];
    this.#unread += chunk;
    if (this.#state !== 'open') return this.#opening();
    const requests: Sent[] = [];
    let batch: WireMessage[] = [];
    for (const message of messagesIn(this.#unread)) {
      batch.push(message);
      // Parse, Bind, Describe, Execute and Close messages do not end a request, so keep collecting.
      if ('PBDEC'.includes(message.type)) continue;
      requests.push(this.#requestOf(batch));
      this.#unread = this.#unread.slice(requests.at(-1)!.bytes.length);
      batch = [];
    }
    return requests;
  }

  answered(chunk: string): readonly Answer[] {
    if (this.#state === 'asks-for-encryption') this.#state = chunk.startsWith('N') ? 'new' : 'encrypted';
    if (this.#state !== 'open') return [];
    this.#unanswered += chunk;
    return messagesIn(this.#unanswered).flatMap((message) => {
      this.#unanswered = this.#unanswered.slice(message.bytes.length);
      this.#reply.push(message);
      // ReadyForQuery (Z) ends each reply. Its body is T inside an open transaction.
      return message.type === 'Z'
        ? { text: answerOf(this.#reply.splice(0)), isInTransaction: message.body === 'T' }
        : [];
    });
  }

  /** Handles the startup messages of a PostgreSQL client, which have no type byte. */
  #opening(): readonly Sent[] {
    const bytes = this.#unread;
    const length = integerAt(bytes, 0, 4);
    // A first byte other than zero means that the client starts directly with a TLS handshake.
    if (!bytes.startsWith('\0')) this.#state = 'encrypted';
    else if (bytes.length < Math.max(8, length)) return [];
    else this.#state = integerAt(bytes, 4, 2) === encryptionCode ? 'asks-for-encryption' : 'open';
    this.#unread = '';
    if (this.#state !== 'open') return [passed(bytes)];
    return [passed(bytes.slice(0, length), 1), ...this.sent(bytes.slice(length))];
  }

  #requestOf(batch: readonly WireMessage[]): Sent {
    const bytes = batch.map((message) => message.bytes).join('');
    const commands = commandsIn(batch, this.#statements);
    const last = batch.at(-1)!;
    // The server completes an answer only after a simple query (Q) or after Sync (S).
    if (!'QS'.includes(last.type)) return passed(bytes);
    return {
      bytes,
      commands,
      replies: 1,
      refused: commands.some(([sql]) => readSql(sql!).slice(0, 1).some(isEnd)) ? null : failingRequest(last),
    };
  }
}

/** Converts a PostgreSQL reply to a Redis reply. The result is an error, the number of changed rows, or a value. */
function answerOf(reply: readonly WireMessage[]): string {
  const bodyOf = (type: string): string | undefined => reply.findLast((message) => message.type === type)?.body;
  const [error, row, done = ''] = ['E', 'D', 'C'].map(bodyOf);
  if (error !== undefined) return `-${serverErrorOf(error).message}\r\n`;
  const [, changed] = /^(?:INSERT \d+|UPDATE|DELETE|MERGE) (\d+)/.exec(done) ?? [];
  if (changed !== undefined) return `:${changed}\r\n`;
  if (row === undefined) return done.startsWith('SELECT') ? '+no row\r\n' : '+OK\r\n';
  const length = integerAt(row, 2, 4);
  return `+${length < 0 ? 'NULL' : valueText(row.slice(6, 6 + length)) || 'OK'}\r\n`;
}
