import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { delay } from '../../base/clock.js';
import { openEtcdAdmin } from './etcd-admin.js';
import { EtcdClient } from './etcd-client.js';
import { etcd, runsEtcd, keyPrefix, skipped } from './etcd.testing.js';
import type { RunningServers } from '../open-servers.js';
import { nextPort } from '../../servers/free-port.js';

const limitMs = 5_000;

async function leaderOf(servers: RunningServers): Promise<number> {
  for (let i = 0; i < 200; i += 1, await delay(20)) {
    const leader = await servers.leader();
    if (leader !== null) return leader;
  }
  throw new Error('no leader');
}

/** Waits until each node can read through the leader. A node that was frozen may at first believe that it still leads. */
async function awaitQuorumReads({ endpoints }: RunningServers): Promise<void> {
  const read = async (endpoint: (typeof endpoints)[number]): Promise<void> => {
    const admin = await openEtcdAdmin(endpoint, limitMs);
    await admin.keysWith(keyPrefix).finally(() => admin.close());
  };
  await vi.waitFor(() => Promise.all(endpoints.map(read)), { timeout: 30_000 });
}

async function leaveKey(servers: RunningServers): Promise<void> {
  const cluster = new EtcdClient(servers.endpoints, limitMs, () => {});
  for (let i = 0; i < 100 && !cluster.up; i += 1) await delay(20);
  await cluster.grant(1n, 60, limitMs);
  const { failure } = await cluster.create(`${keyPrefix}left\0token`, 1n, keyPrefix, limitMs);
  cluster.close();
  expect(failure).toBeNull();
}

describe.skipIf(!runsEtcd)(`servers of etcd${skipped}`, { timeout: 90_000 }, () => {
  let own: Awaited<ReturnType<typeof etcd>>;
  beforeAll(async () => void (own = await etcd(3)));
  beforeEach(() => awaitQuorumReads(own.servers));
  afterAll(() => own.close());

  it('are ready when they agree on a leader, and report role and version', async () => {
    const { servers } = own;
    expect(servers.servers.map(({ name }) => name)).toEqual(['node 1', 'node 2', 'node 3']);
    expect(servers.servers.map(({ mode }) => mode).sort()).toEqual(['follower', 'follower', 'leader']);
    const leader = await leaderOf(servers);
    expect(servers.servers[leader].mode).toBe('leader');
    for (const { version, settings } of servers.servers) {
      expect(version).toMatch(/^etcd 3\./);
      expect(settings['durability']).toMatch(/^quorum/);
    }
    expect(new Set(servers.pids).size).toBe(3);
  });

  it('elect a new leader after a kill, and accept the old one with its data', async () => {
    const { servers } = own;
    const before = await leaderOf(servers);
    const incidents: string[] = [];
    servers.onIncident((text) => incidents.push(text));
    await servers.controls[before].kill();
    expect(await leaderOf(servers)).not.toBe(before);
    expect(await servers.unreachable()).toEqual([`node ${before + 1}`]);
    await servers.controls[before].start('kept');
    expect(await servers.unreachable()).toEqual([]);
    expect(incidents).toEqual([]);
  });

  it('elect a new leader when the old one is frozen', async () => {
    const { servers } = own;
    const before = await leaderOf(servers);
    await servers.controls[before].freeze();
    expect(await leaderOf(servers)).not.toBe(before);
    await servers.controls[before].thaw();
    await leaderOf(servers);
    expect(await servers.unreachable()).toEqual([]);
  });

  it('answer after an election, and count as unreachable if none succeeds', async () => {
    const { servers } = own;
    const admin = await openEtcdAdmin(servers.endpoints[0], 60_000);
    const others = servers.controls.slice(1);
    await Promise.all(others.map((one) => one.freeze()));
    await expect.poll(() => servers.unreachable(), { timeout: 30_000 }).toContain('node 1');
    const [keys] = await Promise.all([
      admin.localKeysWith(keyPrefix).catch(String),
      delay(200).then(() => Promise.all(others.map((one) => one.thaw()))),
    ]);
    admin.close();
    expect(keys).toEqual([]);
  });

  it('accept a node without its data as a new member, and keep their keys', async () => {
    const { servers } = own;
    await leaveKey(servers);
    const victim = await leaderOf(servers);
    await servers.controls[victim].kill();
    await servers.controls[victim].start('empty');
    const admin = await openEtcdAdmin(servers.endpoints[victim], limitMs);
    expect(await admin.members()).toHaveLength(3);
    admin.close();
    expect(await servers.keysLeft()).toEqual([`${keyPrefix}left/token`]);
    expect(await servers.controls[victim].storesLock(`${keyPrefix}left`, 'token')).toBe(true);
    expect(await servers.controls[victim].storesLock(`${keyPrefix}left`, 'other')).toBe(false);
    await servers.removeKeys();
    expect(await servers.keysLeft()).toEqual([]);
  });

  it('can be restarted one by one after a majority was killed', async () => {
    const { servers } = own;
    const [one, other] = servers.controls;
    await Promise.all([one.kill(), other.kill()]);
    await one.start('kept');
    await other.start('kept');
    await leaderOf(servers);
    expect(await servers.unreachable()).toEqual([]);
  });

  it('must be all members of one cluster if they are external', async () => {
    const otherCluster = await etcd(1);
    const { endpoints } = own.servers;
    const given = (nodes: typeof endpoints): Promise<unknown> =>
      etcd(nodes.length, { external: { etcd: nodes } }).then((theirs) => theirs.close());
    const [otherNode] = otherCluster.servers.endpoints;
    await expect(given([endpoints[0], endpoints[0], endpoints[1]])).rejects.toThrow(/are the same etcd server/);
    await expect(given([endpoints[0], endpoints[1], otherNode])).rejects.toThrow(/belong to different etcd clusters/);
    await expect(given([endpoints[0]])).rejects.toThrow(/cluster has 3 servers, but --etcd lists only 1/);
    const nowhere = { host: '127.0.0.1', port: nextPort(), tls: false };
    await expect(given([nowhere])).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/refuses/),
    });
    await given(endpoints);
    expect(await own.servers.unreachable()).toEqual([]);
    await otherCluster.close();
  });

  it('can be a single node', async () => {
    const single = await etcd(1);
    expect(await leaderOf(single.servers)).toBe(0);
    const [control] = single.servers.controls;
    await control.kill();
    await control.start('empty');
    expect(await single.servers.keysLeft()).toEqual([]);
    await single.close();
  });
});
