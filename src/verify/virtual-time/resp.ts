/**
 * A minimal parser and encoder for the Redis protocol (RESP). Bytes are stored in latin1 strings, one character per
 * byte, because short strings are much faster than buffers.
 */
import { notSimulated } from './refusal.js';
import { endOfReply, readRequest } from '../../backends/redis/redis-wire.js';

/** A list of Redis commands. Each command is its name followed by its arguments. */
export type Commands = readonly (readonly string[])[];

export interface Requests {
  /** The commands that were parsed. An incomplete command at the end of the input is left out. */
  readonly commands: Commands;
  /** Number of input bytes that the parsed commands occupy. */
  readonly bytes: number;
}

export function readRequests(buffer: string): Requests {
  const commands: string[][] = [];
  let at = 0;
  while (at < buffer.length) {
    if (buffer[at] !== '*') throw notSimulated('a lock that does not use the Redis protocol');
    const request = readRequest(buffer, at);
    if (request === null) break;
    commands.push(request.words);
    at = request.end;
  }
  return { commands, bytes: at };
}

/** Splits the server's output into individual replies and RESP3 push messages. */
function partsOf(bytes: string): readonly string[] {
  const parts: string[] = [];
  for (let at = 0; at < bytes.length; at += parts.at(-1)!.length) {
    const end = endOfReply(bytes, at);
    parts.push(bytes.slice(at, end < 0 ? bytes.length : end));
  }
  return parts;
}

const isReply = (part: string): boolean => !part.startsWith('>');

export function hasReply(bytes: string): boolean {
  return partsOf(bytes).some(isReply);
}

/**
 * Removes RESP3 push messages from the server's output. Returns the output unchanged if it contains only push messages.
 */
export function withoutPushes(bytes: string): string {
  return bytes.includes('>') ? partsOf(bytes).filter(isReply).join('') || bytes : bytes;
}

/** Removes the first `count` replies from the server's output, but keeps all RESP3 push messages. */
export function withoutReplies(bytes: string, count: number): string {
  let seen = 0;
  return partsOf(bytes)
    .filter((part) => !isReply(part) || (seen += 1) > count)
    .join('');
}

export function request(...words: readonly (string | number)[]): string {
  let bytes = `*${words.length}\r\n`;
  for (const word of words) bytes += `$${String(word).length}\r\n${word}\r\n`;
  return bytes;
}
