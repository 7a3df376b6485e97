/**
 * Encodes Redis commands and parses replies (RESP2). For speed, the parser copies received data only if a reply is
 * incomplete. Source: Redis documentation, "Redis serialization protocol specification"
 */
import type { Reply, Command } from '../../../contract/index.js';

const maxReplyBytes = 64 * 1024 * 1024;
const maxDepth = 16;

const cr = 13;
const lf = 10;
const minus = 45;

export interface ReplyEvents {
  reply(reply: Reply): void;
  /** Called if the server answers with an error, or with a list that contains an error. */
  refuse(message: string): void;
  /** Called if the received data is not valid RESP2. After that, no other function is called. */
  malformed(reason: string): void;
}

export class ReplyReader {
  #bytes: Buffer = Buffer.alloc(0);
  #end = 0;
  #at = 0;
  #incomplete: Buffer = Buffer.alloc(4096);
  #incompleteBytes = 0;
  #requiredBytes = 0;
  #error: string | null = null;
  #parseError: string | null = null;

  constructor(private readonly events: ReplyEvents) {}

  /** Parses received data. When `read` returns, the caller may overwrite `chunk`. */
  read(chunk: Buffer): void {
    if (this.#parseError !== null) return;
    if (this.#incompleteBytes === 0) this.#begin(chunk, chunk.length);
    else {
      this.#append(chunk, 0);
      if (this.#incompleteBytes < this.#requiredBytes) return;
      this.#begin(this.#incomplete, this.#incompleteBytes);
    }
    let start = 0;
    while (start < this.#end) {
      const reply = this.#parseReply(0);
      if (reply === undefined) break;
      start = this.#at;
      this.#report(reply);
    }
    if (this.#parseError === null) this.#keepIncomplete(start);
    if (this.#parseError !== null) this.events.malformed(this.#parseError);
  }

  #begin(bytes: Buffer, length: number): void {
    this.#bytes = bytes;
    this.#end = length;
    this.#at = 0;
    this.#requiredBytes = 0;
  }

  #report(reply: Reply): void {
    const error = this.#error;
    if (error === null) return this.events.reply(reply);
    this.#error = null;
    this.events.refuse(error);
  }

  #keepIncomplete(start: number): void {
    this.#error = null;
    this.#requiredBytes = Math.max(0, this.#requiredBytes - start);
    const bytes = this.#bytes;
    if (bytes === this.#incomplete) {
      bytes.copyWithin(0, start, this.#end);
      this.#incompleteBytes = this.#end - start;
    } else if (start < this.#end) this.#append(bytes.subarray(0, this.#end), start);
  }

  #append(chunk: Buffer, from: number): void {
    const size = this.#incompleteBytes + chunk.length - from;
    if (size > maxReplyBytes) return this.#fail(tooLarge);
    if (size > this.#incomplete.length) {
      const larger = Buffer.allocUnsafe(2 ** Math.ceil(Math.log2(size)));
      this.#incomplete.copy(larger, 0, 0, this.#incompleteBytes);
      this.#incomplete = larger;
    }
    chunk.copy(this.#incomplete, this.#incompleteBytes, from);
    this.#incompleteBytes = size;
  }

  /** Returns the next reply, or undefined if the reply is incomplete or invalid. */
  #parseReply(depth: number): Reply | undefined {
    if (this.#at >= this.#end) return undefined;
    const type = this.#bytes[this.#at];
    this.#at += 1;
    switch (type) {
      case 43: // +
        return this.#line();
      case minus:
        return this.#errorLine();
      case 58: // :
        return this.#integer();
      case 36: // $
        return this.#bulk();
      case 42: // *
        return this.#array(depth);
      default:
        return this.#fail(`the reply begins with the unexpected byte ${type}`);
    }
  }

  #line(): string | undefined {
    const bytes = this.#bytes;
    const start = this.#at;
    // Fast path for the reply "OK", because it is very common.
    if (start + 4 <= this.#end && bytes[start] === 79 && bytes[start + 1] === 75 && bytes[start + 2] === cr) {
      this.#at = start + 2;
      return this.#lineEnd() ? 'OK' : undefined;
    }
    const end = bytes.indexOf(cr, start);
    if (end < 0 || end >= this.#end) return undefined;
    this.#at = end;
    return this.#lineEnd() ? bytes.toString('utf8', start, end) : undefined;
  }

  #errorLine(): string | undefined {
    const message = this.#line();
    if (message !== undefined) this.#error ??= message;
    return message;
  }

  #integer(): number | undefined {
    const bytes = this.#bytes;
    const negative = this.#at < this.#end && bytes[this.#at] === minus;
    let at = negative ? this.#at + 1 : this.#at;
    const first = at;
    let value = 0;
    for (; at < this.#end; at += 1) {
      const digit = bytes[at] - 48;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
    }
    if (at === this.#end) return undefined;
    if (at === first) return this.#fail('the reply contains an empty string instead of a number');
    this.#at = at;
    if (!this.#lineEnd()) return undefined;
    return negative ? -value : value;
  }

  #bulk(): string | null | undefined {
    const length = this.#integer();
    if (length === undefined) return undefined;
    if (length === -1) return null;
    if (length < 0 || length > maxReplyBytes)
      return this.#fail(length < 0 ? 'the reply contains a negative length' : tooLarge);
    const start = this.#at;
    if (start + length + 2 > this.#end) {
      this.#requiredBytes = start + length + 2;
      return undefined;
    }
    this.#at = start + length;
    return this.#lineEnd() ? this.#bytes.toString('utf8', start, start + length) : undefined;
  }

  #array(depth: number): readonly Reply[] | null | undefined {
    const length = this.#integer();
    if (length === undefined) return undefined;
    if (length === -1) return null;
    if (length < 0) return this.#fail('the reply contains a negative length');
    // Rejects an oversized list before parsing its items. Each item takes at least 3 bytes.
    if (depth === maxDepth || length * 3 > maxReplyBytes) return this.#fail(tooLarge);
    const items: Reply[] = [];
    while (items.length < length) {
      const item = this.#parseReply(depth + 1);
      if (item === undefined) return undefined;
      items.push(item);
    }
    return items;
  }

  /** Skips a line end (CR LF). Returns false if the line end is missing, or has not arrived yet. */
  #lineEnd(): boolean {
    const at = this.#at;
    if (at + 2 > this.#end) return false;
    if (this.#bytes[at] !== cr || this.#bytes[at + 1] !== lf) {
      this.#fail('the reply contains a line that does not end with CR LF');
      return false;
    }
    this.#at = at + 2;
    return true;
  }

  #fail(reason: string): undefined {
    this.#parseError ??= `not understood: ${reason}`;
    return undefined;
  }
}

const tooLarge = 'the reply is larger than 64 MB';

/** The latest command, and its encoded text. Cached, because the same command is often sent to several servers. */
let lastCommand: Command | null = null;
let lastFrame = '';

/**
 * RESP2 sends the length before each string, for example "$5" for 5 bytes. The prefixes for lengths below 256 are
 * created in advance, because this is faster.
 */
const lengthPrefixes = Array.from({ length: 256 }, (_, length) => lengthPrefix(length));

function lengthPrefix(length: number): string {
  return `\r\n$${length}\r\n`;
}

function bulkString(text: string): string {
  return (lengthPrefixes[text.length] ?? lengthPrefix(text.length)) + text;
}

export function frameOf(command: Command): string {
  if (command === lastCommand) return lastFrame;
  const { name, args } = command;
  let frame = `*${args.length + 1}${bulkString(name)}`;
  for (const arg of args) frame += bulkString(typeof arg === 'string' ? arg : String(arg));
  frame += '\r\n';
  lastCommand = command;
  lastFrame = nonAscii.test(frame) ? frameInUtf8(command) : frame;
  return lastFrame;
}

// eslint-disable-next-line no-control-regex -- control characters are ASCII characters, too
export const nonAscii = /[^\0-\x7f]/;

/**
 * Encodes a command that contains non-ASCII characters. RESP2 counts the length in bytes, and such a character has
 * several bytes.
 */
function frameInUtf8({ name, args }: Command): string {
  const parts = [name, ...args].map((text) => Buffer.from(String(text)).toString('latin1'));
  return `*${parts.length}\r\n${parts.map((text) => `$${text.length}\r\n${text}\r\n`).join('')}`;
}
