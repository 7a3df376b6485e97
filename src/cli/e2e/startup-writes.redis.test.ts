/** Runs a whole benchmark with a lock whose startup code changes the user's own server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { privateServers } from '../../servers/private.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';
import { clearingLock, short } from './startup-writes.testing.js';

const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
const { endpoints, controls } = own.servers;
const [admin] = controls;
const room = makeTempFolder();
afterAll(async () => {
  await own.close();
  removeTempFolders();
});
beforeEach(() => admin.call('SET', 'lock:payout', '1'));

const file = join(room, 'clears.mjs');
writeFileSync(file, clearingLock);
const onOwnRedis = ['--env', 'REDIS_URL', '--redis', `127.0.0.1:${endpoints[0].port}`];

it('lets the startup code of a benchmark delete a key if the option permits it', async () => {
  const permitted = ['--allow-startup-writes', '--format', 'markdown'];
  const { out, err } = await bench([file, ...onOwnRedis, ...short, ...permitted], { room }).ended;
  expect(await admin.call('GET', 'lock:payout'), err).toBeNull();
  expect(out + err).not.toContain('only for your own code');
  expect(out).toMatch(/--plan .* --allow-startup-writes/);
});
