/** Describes commands, replies and keys of Redis in the same way while locks are learned, and later under load. */
import { createHash } from 'node:crypto';
import type { RedisLockKind } from '../../contract/index.js';

const hashes = new Map<unknown, string>();
const mostHashes = 1000;

export const isScript = (verb: string): boolean => verb.startsWith('eval') || verb.startsWith('fcall');
export const isDelete = (verb: string): boolean => /^(del|unlink|getdel|delex|delifeq)$/i.test(verb);

/** Returns the SHA-1 of a script, the name of a function, or else the command itself. */
export function commandName(verb: string, first: unknown, encoding: BufferEncoding = 'utf8'): string {
  if (verb !== 'eval') return isScript(verb) ? String(first).toLowerCase() : verb;
  if (hashes.size > mostHashes) hashes.clear();
  if (!hashes.has(first)) hashes.set(first, createHash('sha1').update(String(first), encoding).digest('hex'));
  return hashes.get(first)!;
}

/**
 * Returns a pattern that fits two names of one lock, such as `user:*:lock` for `user:ann:lock` and `user:bob:lock`.
 * Whole parts between colons are replaced, because two ids can begin or end alike.
 */
export function commonPattern(one: string, other: string): string {
  if (one === other) return one;
  const separator = one.includes(':') ? /(:)/ : /([^\p{L}\p{N}*])/u;
  const [a, b] = [one.split(separator), other.split(separator)];
  const first = a.findIndex((word, at) => word !== b[at]);
  const start = first < 0 ? a.length - 1 : Math.min(first, b.length - 1);
  let end = 0;
  while (start + end + 1 < Math.min(a.length, b.length) && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  return [...a.slice(0, start), '*', ...a.slice(a.length - end)].join('');
}

/** Tells apart the replies that can mean "taken" and "busy". If the reply is a list, its first item counts. */
export function formOf(reply: unknown): RedisLockKind['success'] {
  const value = String((Array.isArray(reply) ? reply[0] : reply) ?? 'nil');
  return /^(nil|0|false|empty)$/.test(value) ? 'none' : /^-\d/.test(value) ? 'negative' : 'some';
}
