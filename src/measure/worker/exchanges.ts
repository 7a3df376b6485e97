/** Pairs the commands on one connection of the user's lock with their replies. Decodes them only when asked. */
import { commandsIn, messagesIn, serverErrorOf, type WireMessage } from '../../backends/postgres/postgres-wire.js';
import { endOfReply, readRequest } from '../../backends/redis/redis-wire.js';
import { nowNs } from '../../base/clock.js';
import type { BackendName } from '../../contract/index.js';

/** One Redis command, or the PostgreSQL messages up to a Sync. Bytes are latin1 strings. */
export interface Exchange {
  readonly connection: Exchanges;
  readonly sentNs: number;
  /** True if a client of this worker was requesting a lock when the command was sent. */
  readonly isDuringAcquire: boolean;
  /** The bytes of a Redis command, or an SQL statement and its parameters. */
  readonly request: string | readonly string[];
  /** Null until the reply has arrived, and if the connection closed before that. */
  reply: string | null;
  endedNs: number;
}

export interface ExchangeObserver {
  readonly isAcquiring: boolean;
  /** Called before data or the end of a connection changes what is known. */
  beforeChange(): void;
  ended(exchange: Exchange): void;
}

/** A connection that buffers more than this many bytes or commands is no longer followed. */
const mostBuffered = 65_536;
/** After these commands, Redis no longer sends one reply for each command. */
const breaksPairing = /^\*\d+\r\n\$\d+\r\n(?:[ps]?subscribe|monitor|client\r\n\$5\r\nreply)\r\n/i;

export class Exchanges {
  isOpen = true;
  /** The commands without a reply, the oldest first. */
  readonly pending: Exchange[] = [];
  #isFollowed: boolean;
  #unsent = '';
  #unread = '';
  /** False until PostgreSQL has completed the login, whose messages have another format. */
  #isReady = false;
  #batch: WireMessage[] = [];
  #reply = '';
  readonly #statements = new Map<string, string>();

  constructor(
    readonly backend: BackendName,
    private readonly observer: () => ExchangeObserver | null,
  ) {
    this.#isFollowed = backend === 'redis' || backend === 'postgres';
  }

  wrote(bytes: string): void {
    if (!this.#isFollowed) return;
    if (this.backend === 'redis') this.#unsent = this.#sendCommands(this.#unsent + bytes);
    else if (this.#isReady) this.#unsent = this.#sendStatements(this.#unsent + bytes);
    if (this.#unsent.length > mostBuffered || this.pending.length > mostBuffered) this.#stopFollowing();
  }

  read(chunk: Buffer): void {
    if (!this.#isFollowed) return;
    const bytes = this.#unread + chunk.toString('latin1');
    this.#unread = this.backend === 'redis' ? this.#readRedis(bytes) : this.#readPostgres(bytes);
    if (this.#unread.length + this.#reply.length > mostBuffered) this.#stopFollowing();
  }

  closed(): void {
    this.#stopFollowing();
    this.isOpen = false;
  }

  #stopFollowing(): void {
    this.#isFollowed = false;
    while (this.pending.length > 0) this.#end(null);
  }

  #send(request: Exchange['request']): void {
    const isDuringAcquire = this.observer()?.isAcquiring ?? false;
    this.pending.push({ connection: this, sentNs: nowNs(), isDuringAcquire, request, reply: null, endedNs: Infinity });
  }

  #end(reply: string | null): void {
    const exchange = this.pending.shift();
    const observer = this.observer();
    if (exchange === undefined || observer === null) return;
    exchange.reply = reply;
    exchange.endedNs = nowNs();
    observer.ended(exchange);
  }

  /** Like the other methods that take bytes, returns those of an incomplete message. */
  #sendCommands(bytes: string): string {
    let at = 0;
    for (let end = endOfReply(bytes, at); end > 0; at = end, end = endOfReply(bytes, at)) {
      const command = bytes.slice(at, end);
      if (command[0] !== '*' || breaksPairing.test(command)) {
        this.#stopFollowing();
        return '';
      }
      this.#send(command);
    }
    return bytes.slice(at);
  }

  #readRedis(bytes: string): string {
    let at = 0;
    for (let end = endOfReply(bytes, at); end > 0; at = end, end = endOfReply(bytes, at))
      if (bytes[at] !== '>') this.#end(bytes.slice(at, end));
    return bytes.slice(at);
  }

  #sendStatements(bytes: string): string {
    let at = 0;
    for (const message of messagesIn(bytes)) {
      at += message.bytes.length;
      this.#batch.push(message);
      if (message.type !== 'Q' && message.type !== 'S') continue;
      this.#send(commandsIn(this.#batch, this.#statements).at(-1) ?? []);
      this.#batch = [];
    }
    return bytes.slice(at);
  }

  #readPostgres(bytes: string): string {
    // The server answers a request for encryption with a single letter.
    if (!this.#isReady && (bytes === 'N' || bytes === 'S')) return '';
    let at = 0;
    for (const message of messagesIn(bytes)) {
      at += message.bytes.length;
      this.#reply += message.bytes;
      if (message.type !== 'Z') continue;
      if (this.#isReady) this.#end(this.#reply);
      this.#isReady = true;
      this.#reply = '';
    }
    return bytes.slice(at);
  }
}

export function wordsOf({ request }: Pick<Exchange, 'request'>): readonly string[] {
  return typeof request === 'string' ? (readRequest(request, 0)?.words ?? []) : request;
}

/** Returns a command without the text of its script, and without the arguments of a login. */
export function commandText(exchange: Exchange): string {
  const [name = '', ...rest] = wordsOf(exchange).map((word) => Buffer.from(word, 'latin1').toString());
  const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();
  if (exchange.connection.backend === 'postgres')
    return oneLine(rest.length === 0 ? name : `${name} with ${rest.join(', ')}`);
  if (/^(AUTH|HELLO)$/i.test(name)) return name.toUpperCase();
  return oneLine([name.toUpperCase(), ...(/^EVAL/i.test(name) ? ['…', ...rest.slice(1)] : rest)].join(' '));
}

/** Returns a reply in a few words, such as "nil", "OK", "INSERT 0 1", or the value of a single cell. */
export function replyText({ connection, reply }: Exchange): string {
  if (reply === null) return 'no reply';
  return connection.backend === 'postgres' ? postgresReplyText(reply) : redisReplyText(reply);
}

function redisReplyText(reply: string): string {
  const [first, second] = reply.split('\r\n', 2);
  if (first === '$-1' || first === '*-1' || first === '_') return 'nil';
  if (/^[*%~]/.test(first)) return `a list of ${first.slice(1)}`;
  return /^[$=]/.test(first) ? second : first.slice(1);
}

function postgresReplyText(reply: string): string {
  const messages = messagesIn(reply);
  const bodyOf = (type: string): string | undefined => messages.findLast((one) => one.type === type)?.body;
  const error = bodyOf('E');
  if (error !== undefined) return `ERROR: ${serverErrorOf(error).message}`;
  const tag = bodyOf('C')?.slice(0, -1) ?? 'OK';
  const row = bodyOf('D') ?? '';
  // A row begins with its number of cells in two bytes, and the length of its first cell in four.
  const cell = tag === 'SELECT 1' && row.startsWith('\0\u0001') ? row.slice(6) : '';
  return /^[ -~]+$/.test(cell) ? cell : tag;
}
