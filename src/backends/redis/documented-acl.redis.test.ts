/** Runs the locks as a Redis user who has exactly the ACL that `docs/servers.md` recommends. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { documentPath } from '../../base/documents.js';
import { bench, removeTempFolders } from '../../cli/testing.js';
import type { LockStrategy, Reply, Result } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import { startServer, type ServerProcess } from '../../servers/server-process.js';
import { giveToServerUser, reachableBinary } from '../../servers/server-user.js';
import { listPlugins } from '../../user-code/plugins.js';
import { openAdmin } from './admin.js';
import { findRedis } from './redis-binary.js';
import { fieldsOf } from './redis-facts.js';
import { sentinelProgram } from './redis-process.js';
import { startRedis } from './redis-process.testing.js';

const manual = readFileSync(documentPath('server-rules.md'), 'utf8');
const rules = /^ACL SETUSER lockbench (.*)$/m.exec(manual)![1]!.split(' ');
const login = { LOCKBENCH_REDIS_USERNAME: 'lockbench', LOCKBENCH_REDIS_PASSWORD: 'PASSWORD' };
const builtIn = (await listPlugins<LockStrategy>('strategy')).filter(
  ({ backend, library, topology }) => backend === 'redis' && library === undefined && topology !== 'none',
);

const dir = makeRunFolder();
const servers: ServerProcess[] = [];
const addresses: Record<string, readonly NodeEndpoint[]> = {};

async function call(endpoint: NodeEndpoint, name: string, ...args: readonly string[]): Promise<Reply> {
  const admin = await openAdmin(endpoint, 2_000);
  return admin.call(name, ...args).finally(() => admin.close());
}

async function started(starting: Promise<ServerProcess>): Promise<NodeEndpoint> {
  const server = await starting;
  servers.push(server);
  return server.endpoint;
}

const setUser = (endpoint: NodeEndpoint, ...more: readonly string[]): Promise<Reply> =>
  call(endpoint, 'ACL', 'SETUSER', 'lockbench', 'reset', ...rules, ...more);

beforeAll(async () => {
  const [primary, ...masters] = await Promise.all(['a', 'b', 'c'].map((name) => started(startRedis({ dir, name }))));
  const extraArgs = ['--replicaof', primary.host, String(primary.port)];
  const replica = await started(startRedis({ dir, name: 'replica', extraArgs }));
  while (!String(await call(replica, 'INFO', 'replication')).includes('master_link_status:up')) await delay(5);
  const binary = await reachableBinary(findRedis()!, giveToServerUser(dir), dir);
  const sentinels = await Promise.all(
    ['s1', 's2', 's3'].map((name) => started(startServer(sentinelProgram(binary), { dir, name, primary }))),
  );
  for (const endpoint of [primary, ...masters, replica]) await setUser(endpoint);
  for (const endpoint of sentinels) await setUser(endpoint, ...sentinelRules);
  addresses['single'] = masters.slice(0, 1);
  addresses['quorum'] = [primary, ...masters];
  addresses['replicated'] = [primary, replica];
  addresses['sentinel'] = [primary, replica, ...sentinels];
});
afterAll(async () => {
  for (const server of servers.toReversed()) await server.stop();
  removeRunFolder(dir);
  removeTempFolders();
});

const sentinelRules = /On a sentinel, add `([^`]*)`/.exec(manual)![1]!.split(' ');
const shapes: Record<string, string> = { quorum: '--nodes 3', replicated: '--replicas 1', sentinel: '--replicas 1' };

function run(strategy: string, topology: string) {
  const redis = addresses[topology]!.map(({ port }) => `127.0.0.1:${port}`).join();
  const load = '--keys 1 --contenders 2 --workers 2 --think 0 --warmup 0 --duration 300ms --format json';
  const args = `--strategy ${strategy} --redis ${redis} ${load} ${shapes[topology] ?? ''}`;
  return bench(args.trim().split(' '), { env: login }).ended;
}

/** Returns the keys and channels that the servers have denied. */
async function deniedNames(topology: string): Promise<string[]> {
  const logs = await Promise.all(addresses[topology]!.map((endpoint) => call(endpoint, 'ACL', 'LOG', '100')));
  const entries = logs.flatMap((log) => (log as readonly Reply[]).map(fieldsOf));
  return entries.filter((entry) => entry.get('reason') !== 'command').map((entry) => entry.get('object')!);
}

describe('the documented ACL', () => {
  it.each([...new Set(builtIn.map(({ topology }) => topology))])(
    'is enough for every built-in lock with the topology %s',
    async (topology) => {
      const names = builtIn.filter((one) => one.topology === topology).map(({ name }) => name);
      const { code, out, err } = await run(names.join(), topology);
      expect(code, err).toBe(0);
      const { runs } = JSON.parse(out) as Result;
      const rejected = runs.map(({ nodeFailures }) => nodeFailures.filter((failure) => failure.code !== 'TIMEOUT'));
      expect(rejected).toEqual(names.map(() => []));
      expect(await deniedNames(topology)).toEqual([]);
    },
  );

  it.each([
    ['redis-semaphore', /`(~mutex:[^`]*)`/],
    ['simple-redis-mutex --allow-global-keys', /`(~@simple[^`]*)`/],
  ])('is enough for %s, with the key pattern that the manual adds for it', async (library, pattern) => {
    await setUser(addresses['single']![0]!, ...pattern.exec(manual)![1]!.split(' '));
    const { code, err } = await run(library, 'single');
    expect([code, await deniedNames('single')], err).toEqual([0, []]);
  });
});

describe('a lock that needs pub/sub', () => {
  it.each([
    ['single-fair', 'resetchannels'],
    ['single-notify', '-subscribe'],
  ])('is not measured as a polling lock: %s with %s', async (strategy, rule) => {
    await setUser(addresses['single']![0]!, rule);
    const { code, err } = await run(strategy, 'single');
    expect([code, err]).toEqual([3, expect.stringContaining('server 1 rejected its subscription: NOPERM')]);
  });
});
