/** Tests Redis servers that lack commands or hide information, as hosted servers and ACLs do. */
import { afterAll, describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { bench, removeTempFolders } from '../../cli/testing.js';
import type { Result, Topology } from '../../contract/index.js';
import { openServers, type RunningServers } from '../open-servers.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import { openAdmin } from './admin.js';
import { performHandshake } from './client/handshake.js';
import { connectPipelined } from './client/pipelined-connection.js';
import { Coordinator } from '../../measure/machines/coordinator.js';
import { startRedis } from './redis-process.testing.js';

const dir = makeRunFolder();
const cleanUps: (() => Promise<unknown>)[] = [];
afterAll(async () => {
  for (const cleanUp of cleanUps.toReversed()) await cleanUp();
  removeRunFolder(dir);
  removeTempFolders();
});

const keyPrefix = 'lockbench:hosted:';
const single: Topology = { kind: 'single', nodes: 1, replicas: 0 };
const pair: Topology = { kind: 'quorum', nodes: 2, replicas: 0 };
const replicated: Topology = { kind: 'replicated', nodes: 1, replicas: 1 };
/** INFO is missing here, because `startRedis` needs it. The tests forbid it with an ACL. */
const forAdministrators = 'ROLE CONFIG CLIENT DEBUG KEYS COMMAND PUBSUB SCRIPT TIME WAIT HELLO'.split(' ');

async function start(without: readonly string[], ...args: readonly string[]): Promise<NodeEndpoint> {
  const extraArgs = [...without.flatMap((name) => ['--rename-command', name, `hidden-${name}`]), ...args];
  const server = await startRedis({ dir, name: `server ${cleanUps.length}`, extraArgs });
  cleanUps.push(() => server.stop());
  return server.endpoint;
}

async function call(endpoint: NodeEndpoint, name: string, ...args: readonly (string | number)[]): Promise<unknown> {
  const admin = await openAdmin(endpoint, 2_000);
  return admin.call(name, ...args).finally(() => admin.close());
}

/** Returns the endpoint for a user who has all permissions on the keys of lockbench, except those in `rules`. */
async function restricted(endpoint: NodeEndpoint, ...rules: readonly string[]): Promise<NodeEndpoint> {
  await call(endpoint, 'ACL', 'SETUSER', 'app', 'reset', 'on', '>secret', '~lockbench:*', '&*', '+@all', ...rules);
  return { ...endpoint, username: 'app', password: 'secret' };
}

async function use(topology: Topology, redis: readonly NodeEndpoint[], notes: string[] = []): Promise<RunningServers> {
  const host = await openServers('redis', {
    kind: 'auto',
    image: '',
    persistence: 'none',
    external: { redis },
    keyPrefix,
    sharedKeyPrefixes: ['lockbench:'],
    note: (text) => notes.push(text),
  });
  cleanUps.push(() => host.close());
  return host.provision(topology);
}

async function run({ port, username, password }: NodeEndpoint, options: string) {
  const env = username === undefined ? {} : { LOCKBENCH_REDIS_USERNAME: username, LOCKBENCH_REDIS_PASSWORD: password };
  const args = `${options} --redis 127.0.0.1:${port} --keys 1 --warmup 0 --duration 500ms --format json`;
  return bench(args.split(' '), { env }).ended;
}

describe('a server without commands for administrators', { timeout: 60_000 }, () => {
  it('is used, and lockbench finds and deletes its keys', async () => {
    const endpoint = await start(forAdministrators);
    const notes: string[] = [];
    const servers = await use(single, [await restricted(endpoint, '-info', '-ping')], notes);
    expect(servers.servers[0]).toMatchObject({ version: 'Redis of unknown version', settings: { save: 'unknown' } });
    expect(await servers.cpuMs()).toEqual([NaN]);
    expect(await servers.unreachable()).toEqual([]);
    await call(endpoint, 'SET', `${keyPrefix}0`, 'token');
    expect(await servers.controls[0]!.storesLock(`${keyPrefix}0`, 'token')).toBe(true);
    await call(endpoint, 'FLUSHALL');
    expect((await servers.disturbances()).changes).toEqual(['keys of this run disappeared from primary']);
    await call(endpoint, 'SET', `${keyPrefix}0`, 'token');
    await servers.stop();
    expect([await call(endpoint, 'DBSIZE'), notes]).toEqual([0, []]);
  });

  it('tells its eviction policy', async () => {
    const servers = await use(single, [await start(forAdministrators, '--maxmemory-policy', 'volatile-lru')]);
    expect(servers.servers[0]!.settings).toMatchObject({ save: 'unknown', 'maxmemory-policy': 'volatile-lru' });
  });

  it('tells its version and role to a user without dangerous commands', async () => {
    const primary = await start([]);
    const replica = await start([], '--replicaof', primary.host, String(primary.port));
    const servers = await use(single, [await restricted(primary, '-@dangerous')]);
    expect(servers.servers[0]).toMatchObject({ version: expect.stringMatching(/ \d+\.\d+/), mode: 'standalone' });
    await expect(use(single, [await restricted(replica, '-@dangerous')])).rejects.toThrow('its role is "slave"');
    const coordinator = await Coordinator.connect(await restricted(primary, '-@dangerous'));
    await expect(coordinator.refuseIfTested([replica]).finally(() => coordinator.close())).resolves.toBeUndefined();

    // A client of Redis Sentinel must find out whether a server is still the primary.
    const handshake = async (endpoint: NodeEndpoint): Promise<unknown> => {
      const user = await restricted(endpoint, '-@dangerous');
      return new Promise((resolve) => {
        const end = (result: unknown): void => resolve([result, connection.destroy()][0]);
        const events = { ready: () => end('ready'), failed: end, refused: end };
        const opened = (): void => {
          performHandshake(connection, user, { at: { mustBeMaster: true }, scripts: [] }, events);
          connection.flush();
        };
        const connection = connectPipelined(user, 2_000, { opened, closed: resolve, message: () => {} }, true);
      });
    };
    expect([await handshake(primary), await handshake(replica)]).toEqual(['ready', 'this server is not the primary']);
  });

  it('is not counted twice in a quorum, although it has no run_id', async () => {
    const [a, b] = await Promise.all([0, 1].map(async () => restricted(await start(forAdministrators), '-info')));
    await expect(use(pair, [a!, { ...a!, host: 'localhost' }])).rejects.toThrow('are the same server');
    expect(await call(a!, 'DBSIZE')).toBe(0);
    expect((await use(pair, [a!, b!])).endpoints).toEqual([a, b]);
  });

  it('is accepted as a replica only if it copies the primary', async () => {
    const [primary, other] = [await start(forAdministrators), await start(forAdministrators)];
    const replica = await start(forAdministrators, '--replicaof', primary.host, String(primary.port));
    while (!String(await call(replica, 'INFO', 'replication')).includes('master_link_status:up')) await delay(5);
    const [first, second, third] = await Promise.all([primary, replica, other].map((one) => restricted(one, '-info')));
    expect((await use(replicated, [first!, second!])).endpoints).toEqual([first, second]);
    await expect(use(replicated, [third!, second!])).rejects.toThrow('is not a replica of');
  });

  it('is measured, and the result says what could not be checked', async () => {
    const user = await restricted(await start([...forAdministrators, 'SCAN']), '-info', '-ping');
    const { code, out, err } = await run(user, '--strategy single');
    expect(code, err).toBe(0);
    const { runs, warnings } = JSON.parse(out) as Result;
    expect(runs[0].nodeFailures).toEqual([]);
    expect(runs[0].verdicts.map(({ check }) => check)).not.toContain('keys-left');
    expect(warnings).toEqual([expect.stringMatching(/did not check whether the locks left keys behind: .*SCAN/i)]);
  });

  it('is blamed instead of a library that needs one of these commands', async () => {
    const options = '--strategy redlock-universal --nodes 1 --client node-redis --wait 100ms';
    const { code, out } = await run(await start(['SCRIPT']), options);
    expect([code, out]).toEqual([6, expect.stringContaining('master 1 rejected a command of the lock: ERR unknown')]);
  });
});

describe('a Redis Cluster with one shard', { timeout: 60_000 }, () => {
  it(
    'is used like a single server, or as a cluster, but only if it has all hash slots',
    { tags: ['long'] },
    async () => {
      const cluster = ['--cluster-enabled', 'yes', '--cluster-announce-ip', '127.0.0.1'];
      const endpoint = await start(['ROLE'], ...cluster, '--cluster-config-file', 'one-shard.conf');
      await expect(use(single, [endpoint])).rejects.toThrow('a Redis Cluster that is down: CLUSTERDOWN');
      await call(endpoint, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
      while (!String(await call(endpoint, 'CLUSTER', 'INFO')).includes('cluster_state:ok')) await delay(20);

      const refused = await run(endpoint, '--strategy single-fenced');
      const prefix = /--key-prefix '(.*)'/.exec(refused.err)?.[1];
      expect([refused.code, prefix]).toEqual([2, 'lockbench:{slot}:']);
      for (const options of [
        `--strategy single-fenced --key-prefix ${prefix}`,
        '--strategy redlock-v5 --topology redis-cluster',
      ]) {
        const { code, err } = await run(endpoint, options);
        expect(code, err).toBe(0);
      }
      expect(await call(endpoint, 'DBSIZE')).toBe(0);
    },
  );
});
