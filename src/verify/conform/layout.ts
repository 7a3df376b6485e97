/**
 * Detects the Redis keys of a lock by acquiring and releasing the lock once. The key that disappears on release stores
 * the lock. Other keys store extra data, such as a counter for fencing tokens.
 */
import type { Client, ControlledServer } from './types.js';

export interface Layout {
  /**
   * Returns the Redis key in which the lock `key` is stored. Returns null if the lock is not stored as a Redis string.
   */
  lockKeyOf(key: string): string | null;
  isBookkeeping(found: string): boolean;
}

export const unknownLayout: Layout = { lockKeyOf: () => null, isBookkeeping: () => false };

const probeKey = 'conform:probe';

export async function findLayout(client: Client, masters: readonly ControlledServer[]): Promise<Layout> {
  const before = await keysOf(masters);
  const grant = await client.hold(probeKey);
  // `client.hold` returns once a majority of the servers has answered. Wait for the other servers too, because a slow
  // server could otherwise create its key after the release.
  await client.answered();
  await client.quiesce();
  const held = await keysOf(masters);
  await client.release(grant);
  await client.quiesce();
  const kept = (await keysOf(masters)).difference(before);
  const removed = [...held.difference(kept)].filter((key) => key.includes(probeKey));
  const types = await Promise.all(removed.map((key) => typeOf(client, masters, key)));
  const template = removed.find((_, i) => types[i] !== 'other')?.split(probeKey) ?? null;
  const bookkeepingParts = [...kept].map((key) => key.split(probeKey));
  return {
    lockKeyOf: (key) => (template === null ? null : template.join(key)),
    isBookkeeping: (found) =>
      bookkeepingParts.some(([before, behind]) =>
        behind === undefined ? found === before : found.startsWith(before) && found.endsWith(behind),
      ),
  };
}

/** Returns the Redis type of the key. Acquires the lock first, because the key exists only while the lock is held. */
async function typeOf(client: Client, masters: readonly ControlledServer[], key: string): Promise<'string' | 'other'> {
  const grant = await client.hold(probeKey);
  await client.answered();
  await client.quiesce();
  const types = await Promise.all(masters.map((server) => server.call('TYPE', key)));
  await client.release(grant);
  await client.quiesce();
  return types.includes('string') ? 'string' : 'other';
}

async function keysOf(masters: readonly ControlledServer[]): Promise<Set<string>> {
  const lists = await Promise.all(masters.map((server) => server.call('KEYS', '*')));
  return new Set((lists as string[][]).flat());
}
