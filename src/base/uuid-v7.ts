import crypto, { type RandomUUIDOptions } from 'node:crypto';

/** Replaces `crypto.randomUUIDv7`, which ignores a replaced `Date.now` and `crypto.randomUUID`. */
export function randomUUIDv7(options?: RandomUUIDOptions): string {
  const time = Math.floor(Date.now()).toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${crypto.randomUUID(options).slice(15)}`;
}
