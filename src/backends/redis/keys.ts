/**
 * Finds and deletes keys by their prefix. Works in small batches, because one long command would block the other
 * clients of the server.
 */
import { nowMs } from '../../base/clock.js';
import type { Admin } from '../../servers/admin-commands.js';
import { LockbenchError } from '../../contract/index.js';
import { callIfAllowed, isRefusal } from './admin.js';

const batchSize = 1_000;
const scanLimitMs = 60_000;

/**
 * Returns a search pattern for all keys that begin with `prefix`. Escapes characters such as `*`, which have a special
 * meaning in patterns.
 */
export function patternFor(prefix: string): string {
  return `${prefix.replaceAll(/[\\*?[\]^]/g, '\\$&')}*`;
}

export async function keysWith(prefix: string, admin: Admin, maxKeys = Infinity): Promise<readonly string[]> {
  const found = new Set<string>();
  for await (const batch of batches(patternFor(prefix), admin)) {
    for (const key of batch) found.add(key);
    if (found.size >= maxKeys) break;
  }
  return [...found];
}

/**
 * Returns all Redis keys that contain the lock's name, because lock libraries add different prefixes and suffixes.
 * @param name The name of one lock, or the key prefix of a run for the keys of all its locks.
 */
export async function keysOfLock(name: string, server: Pick<Admin, 'call'>): Promise<readonly string[]> {
  const keys = await keysMatching(`*${patternFor(name)}`, server);
  if (!/\d$/.test(name)) return keys;
  // The name "1" is also a part of the name "12".
  return keys.filter((key) => !/^\d/.test(key.split(name)[1]));
}

async function keysMatching(pattern: string, server: Pick<Admin, 'call'>): Promise<readonly string[]> {
  const keys = await callIfAllowed(server, 'KEYS', pattern);
  if (keys !== undefined) return keys as readonly string[];
  return (await Array.fromAsync(batches(pattern, server))).flat();
}

export async function storesLock(name: string, token: string | null, admin: Admin): Promise<boolean> {
  const keys = await keysOfLock(name, admin);
  if (token === null) return keys.length > 0;
  // GET fails for keys of other types, such as hashes. Such a key is treated as if it contained the token.
  const values = await Promise.all(keys.map((key) => admin.call('GET', key).catch(() => token)));
  return values.some((value) => value !== null && String(value).includes(token));
}

export async function removeKeysWith(prefix: string, admin: Admin): Promise<void> {
  for await (const batch of batches(patternFor(prefix), admin)) {
    // Sends one command for each key, because a Redis Cluster refuses commands with keys of different hash slots.
    await Promise.all(batch.map((key) => admin.call('DEL', key))).catch(forbidden);
  }
}

function forbidden(error: unknown): never {
  if (!isRefusal(error)) throw error;
  throw new LockbenchError('NO_PERMISSION', error.message.replace(/, with args beginning with.*/, ''));
}

async function* batches(pattern: string, admin: Pick<Admin, 'call'>): AsyncGenerator<readonly string[]> {
  const limit = nowMs() + scanLimitMs;
  let cursor = '0';
  do {
    if (nowMs() > limit) {
      throw new LockbenchError(
        'UNREACHABLE',
        `the server contains so many keys that lockbench could not scan them within ${scanLimitMs / 1000} s`,
        'Use a test server with fewer keys. A benchmark would also slow down the other users of this server.',
      );
    }
    const reply = await admin.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', batchSize).catch(forbidden);
    const [next, keys] = reply as readonly [string, readonly string[]];
    yield keys;
    cursor = next;
  } while (cursor !== '0');
}
