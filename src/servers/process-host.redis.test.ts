import { afterAll, describe, expect, test } from 'vitest';
import { openAdmin } from '../backends/redis/admin.js';
import { delay, nowMs } from '../base/clock.js';
import { openServers, type RunningServers, type ServerHost } from '../backends/open-servers.js';

const prefix = 'lockbench:test[1]*:';
const hosts: ServerHost[] = [];

async function openHost(): Promise<ServerHost> {
  const host = await openServers('redis', { kind: 'auto', image: '', persistence: 'none', keyPrefix: prefix });
  hosts.push(host);
  return host;
}

afterAll(() => Promise.all(hosts.map((host) => host.close())));

async function call(
  servers: RunningServers,
  index: number,
  ...command: readonly [string, ...string[]]
): Promise<unknown> {
  const admin = await openAdmin(servers.endpoints[index]!, 10_000);
  try {
    return await admin.call(...command);
  } finally {
    admin.close();
  }
}

describe('private servers', () => {
  test('are chosen by default, and none are started for a lock design without servers', async () => {
    const host = await openHost();
    expect(host.kind).toBe('process');
    const servers = await host.provision({ kind: 'none', nodes: 0, replicas: 0 });
    expect(servers.endpoints).toEqual([]);
    expect(await servers.keysLeft()).toEqual([]);
    await servers.stop();
  });

  test('are one primary or several masters, in the order of their roles', async () => {
    const host = await openHost();
    const single = await host.provision({ kind: 'single', nodes: 1, replicas: 0 });
    expect(single.servers.map((server) => server.name)).toEqual(['primary']);
    const quorum = await host.provision({ kind: 'quorum', nodes: 4, replicas: 0 });
    expect(quorum.servers.map((server) => server.name)).toEqual(['master 1', 'master 2', 'master 3', 'master 4']);
    expect(new Set([...quorum.pids, ...single.pids]).size).toBe(5);
    const settings = { save: '', appendonly: 'no', appendfsync: 'everysec', 'maxmemory-policy': 'noeviction' };
    expect(quorum.servers[3]).toMatchObject({
      version: expect.stringMatching(/\d+\.\d+/),
      mode: 'standalone',
      settings,
    });
    await quorum.stop();
    await single.stop();
  });

  test('have connected replicas when provisioning resolves', async () => {
    const host = await openHost();
    const servers = await host.provision({ kind: 'replicated', nodes: 1, replicas: 2 });
    expect(servers.servers.map((server) => server.name)).toEqual(['primary', 'replica 1', 'replica 2']);
    // Each replica has already confirmed a part of the stream of writes, which begins at the offset 0.
    const info = String(await call(servers, 0, 'INFO', 'replication'));
    expect(info.match(/state=online,offset=[1-9]/g), info).toHaveLength(2);
    await call(servers, 0, 'SET', 'key', 'value');
    await expect.poll(() => call(servers, 2, 'GET', 'key'), { timeout: 10_000 }).toBe('value');
    await servers.stop();
  });

  test('report the keys of this run on all masters without duplicates, and remove no others', async () => {
    const host = await openHost();
    const servers = await host.provision({ kind: 'quorum', nodes: 3, replicas: 0 });
    await call(servers, 0, 'SET', `${prefix}a`, '1');
    await call(servers, 2, 'MSET', `${prefix}a`, '1', `${prefix}b`, '1', 'lockbench:test1:c', '1', 'other', '1');
    expect([...(await servers.keysLeft())].sort()).toEqual([`${prefix}a`, `${prefix}b`]);
    await servers.removeKeys();
    expect(await servers.keysLeft()).toEqual([]);
    expect(await call(servers, 2, 'DBSIZE')).toBe(2);
    await servers.stop();
  });

  test('report a server that was killed, while the others still answer', async () => {
    const host = await openHost();
    const servers = await host.provision({ kind: 'quorum', nodes: 3, replicas: 0 });
    const incidents: string[] = [];
    const stopListening = servers.onIncident((text) => incidents.push(text));
    await call(servers, 0, 'SET', `${prefix}a`, '1');
    process.kill(servers.pids[1]!, 'SIGKILL');
    const limit = nowMs() + 2_000;
    while (incidents.length === 0 && nowMs() < limit) await delay(5);
    expect(incidents).toEqual(['master 2 exited (SIGKILL)']);
    const cpuMs = await servers.cpuMs();
    expect(cpuMs[0]).toBeGreaterThan(0);
    expect(cpuMs[1]).toBeNaN();
    expect(cpuMs[2]).toBeGreaterThan(0);
    expect(await servers.keysLeft()).toEqual([`${prefix}a`]);
    await servers.stop();
    await servers.stop();
    expect(incidents).toHaveLength(1);
    stopListening();
  });

  test('answer while one of them is frozen', async () => {
    const host = await openHost();
    const servers = await host.provision({ kind: 'quorum', nodes: 2, replicas: 0 });
    process.kill(servers.pids[0]!, 'SIGSTOP');
    const [frozen, running] = await servers.cpuMs();
    expect(frozen).toBeNaN();
    expect(running).toBeGreaterThan(0);
    await servers.stop();
  });

  test('have ended after the host is closed, even if they were still starting', async () => {
    const host = await openHost();
    const up = await host.provision({ kind: 'single', nodes: 1, replicas: 0 });
    const starting = host.provision({ kind: 'quorum', nodes: 3, replicas: 0 }).then(
      () => 'started',
      () => 'not started',
    );
    await host.close();
    await host.close();
    expect(await starting).toBe('not started');
    expect(() => process.kill(up.pids[0]!, 0)).toThrow(/ESRCH/);
  });
});

test('refuses an empty key prefix, because it would match every key', async () => {
  const opening = openServers('redis', { kind: 'process', image: '', persistence: 'none', keyPrefix: '' });
  await expect(opening).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});
