import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Reply, Topology } from '../../contract/index.js';
import { startProxy } from '../../faults/proxy/proxy.js';
import { ContainerHost } from '../../servers/container-host.js';
import { redisServers } from './redis-servers.js';
import { openServers, type RunningServers, type ServerHost } from '../open-servers.js';

const keyPrefix = 'lockbench:sentinels:';
const topology: Topology = { kind: 'sentinel', nodes: 1, replicas: 2 };
const settings = { kind: 'auto', image: '', persistence: 'none', keyPrefix } as const;
const longTimeoutMs = 20_000;

let host: ServerHost;
let servers: RunningServers;

beforeAll(async () => {
  host = await openServers('redis', settings);
  servers = await host.provision(topology);
});
afterAll(() => host.close());

async function primaryPort(): Promise<number> {
  const { masterName } = servers.endpoints[0]!.sentinel!;
  const replies = await Promise.all(
    servers.sentinels.map((sentinel) => sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName)),
  );
  const ports = replies.map((reply) => Number((reply as readonly Reply[])[1]));
  return ports.find((port) => ports.filter((other) => other === port).length > 1) ?? NaN;
}

async function external(
  order: readonly number[],
  otherAddresses: Readonly<Record<number, NodeEndpoint>> = {},
): Promise<RunningServers> {
  const all = [...servers.controls, ...servers.sentinels].map(({ endpoint }) => endpoint);
  const opened = await openServers('redis', {
    ...settings,
    external: { redis: order.map((at) => otherAddresses[at] ?? all[at]!) },
  });
  return opened.provision(topology);
}

describe('sentinels', () => {
  test('monitor all servers, and know each other when provisioning resolves', async () => {
    expect(servers.servers.map(({ name }) => name)).toEqual(['primary', 'replica 1', 'replica 2']);
    expect(servers.sentinels.map(({ name }) => name)).toEqual(['sentinel 1', 'sentinel 2', 'sentinel 3']);
    const { masterName, addresses } = servers.endpoints[0]!.sentinel!;
    for (const sentinel of servers.sentinels)
      expect(await sentinel.call('SENTINEL', 'CKQUORUM', masterName)).toContain('OK 3 usable Sentinels');
    const known = Object.fromEntries(addresses.map((place) => [place.node, `${place.host}:${place.port}`]));
    expect(known).toEqual(
      Object.fromEntries(servers.endpoints.map(({ host: at, port }, node) => [node, `${at}:${port}`])),
    );
  });

  test('can be external servers in the order of --redis, under other addresses, and are not changed', async () => {
    // lockbench connects through a proxy, so it uses another address for this server than the sentinels do. The same
    // happens with mapped Docker ports.
    const proxy = await startProxy(servers.endpoints[2]!);
    const provisioned = await external([0, 1, 2, 3, 4, 5], { 2: proxy.endpoint });
    expect(provisioned.endpoints[0]!.sentinel).toMatchObject({
      masterName: servers.endpoints[0]!.sentinel!.masterName,
      addresses: expect.arrayContaining([{ host: '127.0.0.1', port: servers.endpoints[2]!.port, node: 2 }]),
    });
    expect(provisioned.endpoints[2]).toEqual(proxy.endpoint);
    await provisioned.stop();
    await proxy.close();
    expect(await primaryPort()).toBe(servers.endpoints[0]!.port);
  });

  test('are refused if there are too few, if the order is wrong, or if one is listed twice', async () => {
    await expect(external([0, 1, 2, 3, 4])).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
    await expect(external([0, 1, 3, 2, 4, 5])).rejects.toMatchObject({ code: 'WRONG_ROLE' });
    await expect(external([0, 1, 2, 3, 4, 4])).rejects.toMatchObject({ code: 'WRONG_ROLE' });
    const containers = new ContainerHost(redisServers, redisServers.containers(settings), settings);
    await expect(containers.provision(topology)).rejects.toThrow('cannot start Redis Sentinel');
  });

  test('promote a replica when the primary is killed, and the keys of the run are then searched there', async () => {
    const incidents: string[] = [];
    const stopListening = servers.onIncident((text) => incidents.push(text));
    await servers.controls[0]!.call('SET', `${keyPrefix}a`, '1');
    await servers.controls[0]!.call('WAIT', 2, 1_000);
    await servers.controls[0]!.kill();
    const limitMs = nowMs() + longTimeoutMs;
    while ((await primaryPort()) === servers.endpoints[0]!.port && nowMs() < limitMs) await delay(20);
    const ports = servers.endpoints.slice(1).map(({ port }) => port);
    expect(ports).toContain(await primaryPort());
    expect(await servers.keysLeft()).toEqual([`${keyPrefix}a`]);
    await servers.removeKeys();
    expect(await servers.keysLeft()).toEqual([]);
    stopListening();
    expect(incidents).toEqual([]);
  });

  test('are stopped together with their servers', async () => {
    const pids = [...servers.controls.slice(1), ...servers.sentinels].map(({ pid }) => pid!);
    await servers.stop();
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
  });
});
