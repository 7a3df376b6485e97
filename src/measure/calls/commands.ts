/** Names the commands and replies of Redis, so that the quiet run and the load recognise the same ones. */
import { createHash } from 'node:crypto';
import type { RedisLockKind } from '../../contract/index.js';

const hashes = new Map<unknown, string>();
const mostHashes = 1000;

export const isScript = (verb: string): boolean => verb.startsWith('eval') || verb.startsWith('fcall');

/** Returns the SHA-1 of a script, the name of a function, or else the command itself. */
export function commandName(verb: string, first: unknown, encoding: BufferEncoding = 'utf8'): string {
  if (verb !== 'eval') return isScript(verb) ? String(first).toLowerCase() : verb;
  if (hashes.size > mostHashes) hashes.clear();
  if (!hashes.has(first)) hashes.set(first, createHash('sha1').update(String(first), encoding).digest('hex'));
  return hashes.get(first)!;
}

/** Of a list, the first item counts. */
export function formOf(reply: unknown): RedisLockKind['success'] {
  const value = String((Array.isArray(reply) ? reply[0] : reply) ?? 'nil');
  return /^(nil|0|false|empty)$/.test(value) ? 'none' : /^-\d/.test(value) ? 'negative' : 'some';
}
