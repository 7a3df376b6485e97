import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { openAdmin } from './admin.js';
import type { Admin } from '../../servers/admin-commands.js';
import { openServers, type ServerHost } from '../open-servers.js';
import { startRedis } from './redis-process.testing.js';
import type { ServerProcess } from '../../servers/server-process.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';

const dir = makeRunFolder();
const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
const [first, second] = ['lockbench:00000001:', 'lockbench:00000002:'];

let server: ServerProcess;
let admin: Admin;
const hosts: ServerHost[] = [];

beforeAll(async () => {
  server = await startRedis({ dir, name: 'shared', persistence: 'none' });
  admin = await openAdmin(server.endpoint, 1_000);
});
afterEach(async () => {
  await Promise.all(hosts.splice(0).map((host) => host.close()));
  await admin.call('FLUSHALL');
});
afterAll(async () => {
  admin.close();
  await server.stop();
  removeRunFolder(dir);
});

async function join(keyPrefix: string): Promise<readonly string[]> {
  const notes: string[] = [];
  const host = await openServers('redis', {
    kind: 'auto',
    image: '',
    persistence: 'none',
    external: { redis: [server.endpoint] },
    keyPrefix,
    sharedKeyPrefixes: ['lockbench:'],
    note: (text) => notes.push(text),
  });
  hosts.push(host);
  await host.provision(topology);
  return notes;
}

it('reports each run to the other one, once', async () => {
  const earlier = await join(first);
  expect(earlier).toEqual([]);
  const later = await join(second);
  const another = expect.stringMatching(/^another run of lockbench uses redis:.* at the same time/);
  while (earlier.length === 0) await delay(1);
  expect([earlier, later]).toEqual([[another], [another]]);
});

it('reports the keys of a killed run, and how to remove them', async () => {
  await admin.call('SET', `${first}0`, 'held');
  expect(await join(second)).toEqual([
    `an earlier run was killed and did not delete its keys on redis://127.0.0.1:${server.endpoint.port}: ${first}0. ` +
      `To delete them, run: redis-cli -h 127.0.0.1 -p ${server.endpoint.port} --scan --pattern '${first}*' | ` +
      `xargs redis-cli -h 127.0.0.1 -p ${server.endpoint.port} del`,
  ]);
  expect(await admin.call('GET', `${first}0`)).toBe('held');
});

it('does not report keys that expire, that belong to an active run, or that no run wrote', async () => {
  await admin.call('SET', `${second}0`, 'held', 'PX', 10_000);
  await admin.call('SET', 'lockbench:theirs', '1');
  await join(first);
  await admin.call('SET', `${first}0`, 'held');
  expect(await join('lockbench:00000003:')).toEqual([expect.stringMatching(/^another run/)]);
});
