import { afterAll, describe, expect, test, vi } from 'vitest';
import { openAdmin } from '../backends/redis/admin.js';
import { dockerEngine } from './docker-engine.js';
import { openServers, type RunningServers, type ServerHost } from '../backends/open-servers.js';

const prefix = 'lockbench:container:';
const image = process.env['LOCKBENCH_TEST_IMAGE'] ?? 'redis:8-alpine';
const startLimitMs = 180_000;

const engine = await dockerEngine();
const hosts: ServerHost[] = [];

async function openHost(persistence: 'none' | 'always' = 'none'): Promise<ServerHost> {
  const host = await openServers('redis', { kind: 'container', image, persistence, keyPrefix: prefix });
  hosts.push(host);
  return host;
}

async function call(
  servers: RunningServers,
  index: number,
  ...command: readonly [string, ...string[]]
): Promise<unknown> {
  const admin = await openAdmin(servers.endpoints[index]!, 2_000);
  try {
    return await admin.call(...command);
  } finally {
    admin.close();
  }
}

afterAll(() => Promise.all(hosts.map((host) => host.close())));

describe.skipIf(!engine.available)(`servers in containers (skipped without an engine: ${engine.reason})`, () => {
  test('form a quorum of independent masters', { timeout: startLimitMs }, async () => {
    const servers = await (await openHost()).provision({ kind: 'quorum', nodes: 3, replicas: 0 });
    expect(servers.servers.map((server) => server.name)).toEqual(['master 1', 'master 2', 'master 3']);
    expect(servers.servers[0]?.settings).toMatchObject({ save: '', appendonly: 'no' });
    expect(servers.pids).toEqual([null, null, null]);
    await call(servers, 1, 'SET', `${prefix}a`, '1');
    expect(await call(servers, 0, 'GET', `${prefix}a`)).toBe(null);
    expect(await servers.keysLeft()).toEqual([`${prefix}a`]);
    expect((await servers.cpuMs()).every((ms) => ms > 0)).toBe(true);
    await servers.stop();
  });

  test('have connected replicas when provisioning resolves', { timeout: startLimitMs }, async () => {
    const servers = await (await openHost('always')).provision({ kind: 'replicated', nodes: 1, replicas: 2 });
    expect(servers.servers[0]?.settings).toMatchObject({ appendonly: 'yes', appendfsync: 'always' });
    await call(servers, 0, 'SET', 'key', 'value');
    expect(await call(servers, 0, 'WAIT', '2', '2000')).toBe(2);
    expect(await call(servers, 2, 'GET', 'key')).toBe('value');
    await servers.stop();
  });

  test('require a password, because their ports are open to the network', { timeout: startLimitMs }, async () => {
    const servers = await (await openHost()).provision({ kind: 'single', nodes: 1, replicas: 0 });
    const { host, port } = servers.endpoints[0]!;
    await expect(openAdmin({ host, port, tls: false }, 2_000)).rejects.toThrow(/asks for a password/);
    await servers.stop();
  });

  test('fail with a reason if the image does not exist', { timeout: startLimitMs }, async () => {
    const settings = { kind: 'container', image: 'lockbench.invalid/none:1', persistence: 'none' } as const;
    const host = await openServers('redis', { ...settings, keyPrefix: prefix });
    const starting = host.provision({ kind: 'single', nodes: 1, replicas: 0 });
    await expect(starting).rejects.toMatchObject({
      code: 'SERVER_FAILED',
      message: expect.stringMatching(/lockbench.invalid/),
    });
    await host.close();
  });
});

test('without Docker, --servers container asks for Docker, and not for Redis', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nowhere/docker.sock');
  await expect(openHost()).rejects.toMatchObject({
    code: 'NO_SERVER',
    message: expect.stringContaining('cannot connect to Docker at /nowhere/docker.sock'),
    hint: expect.stringMatching(/^Start Docker/),
  });
  vi.unstubAllEnvs();
});
