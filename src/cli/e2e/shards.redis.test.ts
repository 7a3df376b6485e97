/** A correct sharded lock has an outage while its shard is down, and no violation. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { bench, removeTempFolders } from '../testing.js';
import { locksFolder } from './locks.testing.js';

afterAll(removeTempFolders);

const lock = join(locksFolder, 'correct/shard-fallback-repaired.mjs');

it.each([
  ['one key', ['--nodes', '5']],
  ['a key for each client', ['--key-choice', 'own', '-c', '6']],
])('a killed shard blocks the lock with %s', { timeout: 120_000 }, async (_, load) => {
  const options = ['--env', 'REDIS_URLS', '--fault', 'kill:1@500ms', '--ttl', '1s', '-d', '4s', '--format', 'json'];
  const { code, out } = await bench(['--strategy', lock, ...options, ...load]).ended;
  const [{ outages, claims }] = (JSON.parse(out) as Result).runs;
  expect([code, claims.toleratesDown]).toEqual([0, 0]);
  expect(outages).toContainEqual(expect.objectContaining({ hasEnded: false }));
});
