import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import type { Simulation } from '../../contract/index.js';
import { locksFolder } from './locks.testing.js';
import { bench, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const adapter = (name: string): string =>
  fileURLToPath(new URL(`../../../../test-data/adapters/${name}.mjs`, import.meta.url));

it('prints the error reply that a lock has swallowed', async () => {
  const { code, err } = await bench(['simulate', adapter('wrong-password')]).ended;
  expect(code).toBe(2);
  expect(err).toContain('WRONGPASS');
  expect(err).not.toMatch(/--nodes|not-the-password/);
});

it.for(['simulate', '--strategy'])('%s stops at a script that never ends', { tags: ['long'] }, async (command) => {
  const { code, err } = await bench([command, adapter('endless-script')]).ended;
  expect(code).toBe(3);
  expect(err).toContain('did not reply to EVAL within 30 s');
});

it('attributes an EVAL after NOSCRIPT to the client that sent the EVALSHA', async () => {
  const { code, out } = await bench(['simulate', adapter('shared-handle'), '--story', 'ttl=1000,p1@0+1250,p1@rival'])
    .ended;
  expect(code).toBe(5);
  expect(out).toMatch(/A sent script\(GET, DEL\) the-lock <1> → 1 /);
});

it('names the write that makes a release throw, and no fix that leaves the throw', async () => {
  const replay = ['simulate', join(locksFolder, 'broken/data-under-lock-key.mjs'), '--env', 'REDIS_URL'];
  const findings = async (...more: string[]): Promise<unknown> => {
    const { out } = await bench([...replay, '--story', 'ttl=1000,p1@0+400', '--format', 'json', ...more]).ended;
    const printed = (JSON.parse(out) as Simulation).findings.filter(({ story }) => story !== undefined);
    return printed.map(({ name, isMistake, place, cure }) => [name, isMistake, place, cure]);
  };
  const place = 'data-under-lock-key.mjs:11';
  expect(await findings()).toEqual([['call-fails', true, place, undefined]]);
  expect(await findings('--accept', 'call-fails')).toEqual([
    ['never-expires', true, place, undefined],
    ['call-fails', false, place, undefined],
  ]);
});

it('suggests --nodes if the lock takes one server for three', async () => {
  const { code, err } = await bench(['simulate', adapter('three-servers'), '--nodes', '1']).ended;
  expect(code).toBe(2);
  expect(err).toMatch(/SET the-lock .* → OK.*\n.*SET the-lock .* → nil[^]*add --nodes 3/);
});
