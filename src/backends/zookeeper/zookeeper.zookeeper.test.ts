import { existsSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import { makeTempFolder, oddFolderName, removeTempFolders } from '../../cli/testing.js';
import { ZkSession } from './zookeeper-session.js';
import type { ServerControl } from '../../servers/host.js';
import { noZookeeper, findZookeeper } from './zookeeper-jars.js';
import { runsZookeeper, skipped, zookeeper } from './zookeeper.testing.js';
import { adviceHere } from '../../servers/advice.testing.js';
import { freeAddress } from '../../servers/free-port.js';
import { PeerProxies } from '../../faults/shared/peer-proxies.js';
import type { BackendServers } from '../../servers/backend-servers.js';
import { keyPrefix } from '../../servers/private.testing.js';
import { ProcessHost } from '../../servers/process-host.js';
import { rolesOf } from '../../servers/roles.js';
import { startServer } from '../../servers/server-process.js';
import { zookeeperServers } from './zookeeper-servers.js';

const limitMs = 10_000;

async function sessionOn(controls: readonly ServerControl[]): Promise<ZkSession> {
  const session = new ZkSession({
    endpoints: controls.map(({ endpoint }) => endpoint),
    first: 0,
    timeoutMs: 5_000,
    connectTimeoutMs: 1_000,
    meter: { commands: 0, roundTrips: 0 },
    failed: () => {},
  });
  await session.ready(limitMs);
  return session;
}

async function eventually(check: () => Promise<boolean>): Promise<void> {
  const untilMs = nowMs() + limitMs;
  while (!(await check())) {
    if (nowMs() > untilMs) throw new Error('the condition was not met in time');
    await delay(20);
  }
}

describe.skipIf(!runsZookeeper)(`one ZooKeeper${skipped}`, () => {
  let own: Awaited<ReturnType<typeof zookeeper>>;
  beforeAll(async () => {
    const room = makeTempFolder();
    // Java is particular about the characters in a path.
    mkdirSync(join(room, oddFolderName));
    vi.stubEnv('TMPDIR', join(room, oddFolderName));
    own = await zookeeper(1).finally(() => vi.unstubAllEnvs());
  });
  afterAll(async () => {
    await own.close();
    removeTempFolders();
  });

  it('reports its version, its session limits, and that nothing is synced', () => {
    const [facts] = own.servers.servers;
    expect(facts).toMatchObject({ name: 'node 1', mode: 'standalone', settings: { durability: 'not synced' } });
    expect(facts.version).toMatch(/^ZooKeeper \d+\.\d+/);
    expect(facts.settings).toMatchObject({ tickTime: '200', minSessionTimeout: '400', maxSessionTimeout: '60000' });
  });

  it('restarts on the same port, with its data unless its folder was deleted', async () => {
    const [control] = own.servers.controls;
    const session = await sessionOn([control]);
    await session.create('/kept', 'persistent', limitMs);
    const { pid } = control;
    await control.kill();
    expect(await own.servers.unreachable()).toEqual(['node 1']);
    await control.start('kept');
    expect(control.pid).not.toBe(pid);
    expect(await control.call('CHILDREN', '/')).toContain('kept');
    await control.kill();
    await control.start('empty');
    expect(await control.call('CHILDREN', '/')).not.toContain('kept');
    expect(await own.servers.unreachable()).toEqual([]);
    session.abandon();
  });

  it('can be frozen and resumed', async () => {
    const [control] = own.servers.controls;
    await control.freeze();
    expect(await control.isAlive()).toBe(false);
    await control.thaw();
    expect(await control.isAlive()).toBe(true);
  });

  it('lists leftover locks with a prefix, and removes them but nothing else', async () => {
    const session = await sessionOn(own.servers.controls);
    for (const path of ['/lockbench%3Atest%3Afree', '/lockbench%3Atest%3Aheld', '/others'])
      await session.create(path, 'persistent', limitMs);
    await session.create('/lockbench%3Atest%3Aheld/token-lock-', 'ephemeral-sequential', limitMs);
    expect(await own.servers.keysLeft()).toEqual(['lockbench:test:held/token-lock-0000000000']);
    const [control] = own.servers.controls;
    expect(await control.storesLock('lockbench:test:held', 'token')).toBe(true);
    expect(await control.storesLock('lockbench:test:free', 'token')).toBe(false);
    await own.servers.removeKeys();
    expect(await own.servers.keysLeft()).toEqual([]);
    const left = await session.children('/', limitMs);
    expect(left.value).toContain('others');
    expect(left.value?.filter((name) => name.startsWith('lockbench'))).toEqual([]);
    session.abandon();
  });

  it('works as an external server, but cannot be killed then', async () => {
    const external = { zookeeper: own.servers.endpoints };
    const given = await zookeeper(1, { external });
    expect(given.servers.servers[0].settings['durability']).toBe('unknown');
    await expect(given.servers.controls[0].kill()).rejects.toMatchObject({ code: 'BAD_PLAN' });
    await given.close();
    expect(await own.servers.controls[0].isAlive()).toBe(true);
    const thrice = { zookeeper: [...own.servers.endpoints, ...own.servers.endpoints, ...own.servers.endpoints] };
    await expect(zookeeper(3, { external: thrice })).rejects.toMatchObject({ code: 'WRONG_ROLE' });
    const session = await sessionOn(own.servers.controls);
    await session.create('/lockbench%3Atest%3Aheld', 'persistent', limitMs);
    await session.create('/lockbench%3Atest%3Aheld/token-lock-', 'ephemeral-sequential', limitMs);
    const notes: string[] = [];
    const note = (text: string): void => void notes.push(text);
    await (await zookeeper(1, { external, sharedKeyPrefixes: ['lockbench:'], note })).close();
    expect(notes).toEqual([expect.stringContaining('another run of lockbench uses the servers')]);
    await session.close();
    const nowhere = { zookeeper: [{ host: '127.0.0.1', port: 1, tls: false }] };
    await expect(zookeeper(1, { external: nowhere })).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/^cannot connect to ZooKeeper at 127.0.0.1:1: .*ECONNREFUSED/),
    });
    await expect(zookeeper(3, { external })).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringMatching(/--zookeeper lists only 1 of the 3 servers/),
    });
  });

  it('leaves neither processes nor folders behind', async () => {
    const other = await zookeeper(1);
    const pid = other.servers.pids[0]!;
    expect(existsSync(`/proc/${pid}`)).toBe(process.platform === 'linux');
    await other.close();
    expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
  });
});

describe.skipIf(!runsZookeeper)(`three ZooKeepers${skipped}`, () => {
  it('elect a new leader after a kill, and restart without waiting for a majority', { timeout: 180_000 }, async () => {
    const { servers, close } = await zookeeper(3, { persistence: 'always' });
    try {
      expect(servers.servers.map(({ mode }) => mode).sort()).toEqual(['follower', 'follower', 'leader']);
      expect(servers.servers[0].settings['durability']).toBe('quorum fsync');
      const leader = (await servers.leader())!;
      await servers.controls[leader].kill();
      await eventually(async () => ![null, leader].includes(await servers.leader()));
      const [next] = servers.controls.filter((_, i) => i !== leader);
      await next.kill();
      await next.start('kept');
      await servers.controls[leader].start('empty');
      await eventually(async () => (await servers.leader()) !== null);
      expect(await servers.unreachable()).toEqual([]);
    } finally {
      await close();
    }
  });

  it('let the first server lead, even if it has just followed another leader', async () => {
    const peers = new PeerProxies([0, 0, 0]);
    onTestFinished(() => peers.close());
    const leadFromFirst = vi.fn<NonNullable<BackendServers['leadFromFirst']>>();
    const processes = zookeeperServers.findProcesses('none');
    assert('programs' in processes);
    const settings = { kind: 'process', image: '', persistence: 'none', keyPrefix } as const;
    const host = new ProcessHost({ ...zookeeperServers, leadFromFirst }, processes, settings);
    onTestFinished(() => host.close());
    const servers = await host.provision({ kind: 'cluster', nodes: 3, replicas: 0 }, { peers });
    const [fleet] = leadFromFirst.mock.calls[0];
    const hasLeader = async (): Promise<boolean> => (await servers.leader()) !== null;
    const [first] = servers.controls;
    await first.kill();
    await eventually(hasLeader);
    const leader = await servers.leader();
    const follower = servers.controls[leader === 1 ? 2 : 1];
    // The most recent leader wins the next election too, and the first server is then its only follower.
    await follower.kill();
    await eventually(async () => !(await hasLeader()));
    await first.start('kept');
    await eventually(hasLeader);
    await follower.start('kept');
    await zookeeperServers.settle?.(fleet, true);
    expect(await servers.leader()).toBe(leader);

    await zookeeperServers.leadFromFirst?.(fleet, peers);
    expect(await servers.leader()).toBe(0);
  });
});

describe('the search for ZooKeeper', () => {
  it('refuses a folder without ZooKeeper, and the error says how to install it', () => {
    vi.stubEnv('BENCH_ZOOKEEPER', '/nowhere');
    expect(() => findZookeeper()).toThrow(/there is no zookeeper\.jar/);
    vi.unstubAllEnvs();
    expect(noZookeeper('nothing was found').hint).toMatch(adviceHere(/apt-get install .*zookeeper/));
  });
});

it.skipIf(!runsZookeeper)(`starts ZooKeeper on the next port if its first one is in use${skipped}`, async () => {
  const [taken, free] = [await freeAddress(), await freeAddress()];
  const other = createServer((socket) => socket.destroy()).listen(taken.port, taken.host);
  onTestFinished(() => void other.close());
  const dir = makeTempFolder();
  const processes = zookeeperServers.findProcesses('none');
  assert('programs' in processes);
  const [program] = await processes.programs(rolesOf({ kind: 'single', nodes: 1, replicas: 0 }), dir);
  const ports = [taken.port, free.port];
  const server = await startServer(program, { dir, name: 'node 1', nextPort: () => ports.shift() ?? 0 });
  await server.stop();
  expect(server.endpoint.port).toBe(free.port);
});
