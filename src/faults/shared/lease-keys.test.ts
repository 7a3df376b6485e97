import { expect, it } from 'vitest';
import type { Reply } from '../../contract/index.js';
import { hasLostLease, leaseKeysOn, watchGrants } from './lease-keys.js';

type Keys = Readonly<Record<string, string>>;

/** A server whose keys are no strings, so that GET fails. */
function serverWith(keys: () => Keys) {
  const reply = (name: string, argument: string): Reply => {
    const names = Object.keys(keys());
    if (name === 'KEYS') return names.filter((key) => key.includes(argument.slice(1, -1)));
    if (name === 'DUMP') return keys()[argument] ?? null;
    if (name === 'INFO') return `# Keyspace\r\n${names.length > 0 ? `db0:keys=${names.length}` : ''}`;
    throw new Error('WRONGTYPE');
  };
  return { call: (name: string, argument?: string | number) => Promise.resolve(reply(name, String(argument))) };
}
const storing = (...keys: string[]) => serverWith(() => Object.fromEntries(keys.map((key) => [key, 'token'])));
const naming = (before = '', after = '') => ({ keyPrefix: 'run:', keyParts: [before, after] as const });

it.each([
  ['a plain key', naming(), ['run:1', 'run:12', 'run:1:fence', 'run:2'], ['run:1']],
  ['a prefix', naming('lock:'), ['fence:run:1', 'lock:run:1', 'lock:run:12'], ['lock:run:1']],
  ['a hash tag', naming('{', '}:lock'), ['{run:1}:wait', '{run:1}:lock'], ['{run:1}:lock']],
  ['an unknown prefix', naming(), ['lock:run:1', 'lock:run:12'], ['lock:run:1']],
])('finds the lease of a lock with %s', async (_, lab, keys, expected) => {
  expect(await leaseKeysOn(lab, storing(...keys), { key: '1' })).toEqual(expected);
});

it.each([
  ['has the key', ['lock:run:1'], ['lock:run:1'], false],
  ['has only its counter', ['lock:run:1'], ['lock:run:1:fence'], true],
  ['has data of a lock with unknown keys', [], ['5f3a'], false],
  ['is empty', [], [], true],
])('decides whether a server that %s has lost the lease', async (_, lease, keys, isLost) => {
  expect(await hasLostLease(storing(...keys), lease)).toBe(isLost);
});

it('counts new leases, but neither the earlier holder nor a counter', async () => {
  const samples: Keys[] = [
    { 'lock:run:0': 'a', 'fence:run:0': '1' },
    { 'lock:run:0': 'a', 'fence:run:0': '1' },
    { 'lock:run:0': 'b', 'fence:run:0': '2' },
    { 'fence:run:0': '2' },
    { 'lock:run:0': 'b', 'fence:run:0': '3' },
  ];
  const grants = await new Promise((resolve) => {
    const sleep = (): Promise<void> => {
      if (samples.length > 1) samples.shift();
      else resolve(stop());
      return Promise.resolve();
    };
    const stop = watchGrants(
      { ...naming('lock:'), sleep },
      serverWith(() => samples[0]),
    );
  });
  expect(grants).toBe(2);
});
