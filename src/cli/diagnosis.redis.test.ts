import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { bench, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

const adapter = (name: string): string =>
  fileURLToPath(new URL(`../../../test-data/adapters/${name}.mjs`, import.meta.url));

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
  expect(out).toMatch(/A sent EVAL /);
});
