import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import type { Topology } from '../../contract/index.js';
import { openServers, type RunningServers, type ServerHost } from '../open-servers.js';

const keyPrefix = 'lockbench:cluster:';
const topology: Topology = { kind: 'redis-cluster', nodes: 3, replicas: 3, timerMs: 600 };
const settings = { kind: 'auto', image: '', persistence: 'none', keyPrefix } as const;
const failoverLimitMs = 20_000;
const keys = Array.from({ length: 20 }, (_, i) => `${keyPrefix}${i}`);

let host: ServerHost;
let servers: RunningServers;

beforeAll(async () => {
  host = await openServers('redis', settings);
  servers = await host.provision(topology);
});
afterAll(() => host.close());

/** Writes to the server that accepts the key, and returns its index. */
async function write(key: string): Promise<number> {
  const answers = await Promise.all(
    servers.controls.map((server) => server.call('SET', key, '1').catch((error: Error) => error.message)),
  );
  return answers.indexOf('OK');
}

async function external(order: readonly number[], wanted = topology): Promise<RunningServers> {
  const redis = order.map((at) => servers.endpoints[at]!);
  const opened = await openServers('redis', { ...settings, external: { redis } });
  return opened.provision(wanted);
}

describe('a Redis Cluster', () => {
  test('is ready, and the keys of the run are found and removed on all primaries', async () => {
    for (const server of servers.controls)
      expect(await server.call('CLUSTER', 'INFO')).toMatch(/cluster_state:ok[^]*cluster_known_nodes:6/);
    expect(new Set(await Promise.all(keys.map(write)))).toEqual(new Set([0, 1, 2]));
    expect([...(await servers.keysLeft())].sort()).toEqual([...keys].sort());
    await servers.removeKeys();
    expect(await servers.keysLeft()).toEqual([]);
  });

  test('has the node timeout of its topology', async () => {
    for (const server of servers.controls)
      expect(await server.call('CONFIG', 'GET', 'cluster-node-timeout')).toEqual(['cluster-node-timeout', '600']);
  });

  test('can be external, and changes on every primary are detected', async () => {
    const provisioned = await external([0, 1, 2, 3, 4, 5]);
    for (const server of servers.controls.slice(0, 3)) await server.call('FLUSHALL');
    const { changes } = await provisioned.disturbances();
    expect([...changes].sort()).toEqual([
      expect.stringContaining('primary 1'),
      expect.stringContaining('primary 2'),
      expect.stringContaining('primary 3'),
    ]);
    await provisioned.stop();
  });

  test('is refused if the order is wrong, if a server is missing, or for another topology', async () => {
    await expect(external([0, 1, 3, 2, 4, 5])).rejects.toMatchObject({ code: 'WRONG_ROLE' });
    await expect(external([0, 1], { ...topology, nodes: 2, replicas: 0 })).rejects.toThrow('knows 3 primaries');
    await expect(external([0], { kind: 'single', nodes: 1, replicas: 0 })).rejects.toThrow('--topology redis-cluster');
  });

  test('replaces a killed primary, which returns as a replica, even without its data', async () => {
    const [key] = keys;
    const owner = await write(key!);
    await servers.controls[owner]!.kill();
    const limitMs = nowMs() + failoverLimitMs;
    while ((await write(key!)) < topology.nodes && nowMs() < limitMs) await delay(20);
    expect(await write(key!)).toBeGreaterThanOrEqual(topology.nodes);
    await servers.controls[owner]!.start('empty');
    const role = async (): Promise<unknown> => ((await servers.controls[owner]!.call('ROLE')) as readonly unknown[])[0];
    while ((await role()) !== 'slave' && nowMs() < limitMs) await delay(20);
    expect(await role()).toBe('slave');
  });
});
