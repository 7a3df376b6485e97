/** Checks that each process which loads a user's lock guards the user's own server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import type { StrategyPlan } from '../../contract/index.js';
import { privateServers } from '../../servers/private.testing.js';
import { countingServer } from '../../user-code/guard/guard.testing.js';
import { warnIfUnguarded } from '../../verify/own-lock/first-look.js';
import { createTables } from '../../verify/own-lock/tables.js';
import { ClientProcess } from '../../verify/real-time/client-process.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
const own = await privateServers('redis', topology);
const { endpoints, controls } = own.servers;
const [admin] = controls;
const room = makeTempFolder();
afterAll(async () => {
  await own.close();
  removeTempFolders();
});
beforeEach(() => admin.call('SET', 'lock:payout', '1'));

function write(name: string, text: string): string {
  writeFileSync(join(room, name), text);
  return join(room, name);
}

// The key exists only on the user's server, so the simulated clock shows nothing.
const file = write(
  'clears.mjs',
  `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
  for (const key of (await redis.keys('lock:*')).sort()) await redis.del(key);
  export async function acquire(key, ttlMs) {
    const token = crypto.randomUUID();
    return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
  }
  export const release = ({ key, token }) =>
    redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);`,
);
const onOwnRedis = ['--env', 'REDIS_URL', '--redis', `127.0.0.1:${endpoints[0].port}`];
const short = ['--stories', '0', '--keys', '1', '--duration', '200ms', '--warmup', '0', '--workers', '1'];

it('stops a benchmark whose startup code deletes a key, unless the option permits it', async () => {
  const refused = await bench([file, ...onOwnRedis, ...short], { room }).ended;
  expect([refused.code, await admin.call('GET', 'lock:payout')], refused.err).toEqual([2, '1']);
  expect(refused.err).toMatch(/clears\.mjs:3: `DEL lock:payout` [^]*import only the lock[^]*--allow-startup-writes/);
  const permitted = ['--allow-startup-writes', '--format', 'markdown'];
  const { out, err } = await bench([file, ...onOwnRedis, ...short, ...permitted], { room }).ended;
  expect(await admin.call('GET', 'lock:payout'), err).toBeNull();
  expect(out + err).not.toContain('only for your own code');
  expect(out).toMatch(/--plan .* --allow-startup-writes/);
});

it('stops a comparison', { tags: ['long'] }, async () => {
  const { code, err } = await bench(['compare', '--baseline', 'single', '--candidate', file, ...onOwnRedis], { room })
    .ended;
  expect([code, await admin.call('GET', 'lock:payout')], err).toEqual([2, '1']);
});

it("stops a client of the test cases on the wall clock, but not its write to the run's own key", async () => {
  await admin.call('SET', 'lock:0badcafe:1', '1');
  const { promise, resolve: onRefusal } = Promise.withResolvers();
  const strategy = { label: 'clears', file, env: ['REDIS_URL'], backend: 'redis', topology } as unknown as StrategyPlan;
  const setup = { strategy, endpoints, isExternal: true, namePrefix: '0badcafe:test', hasProxies: true, onRefusal };
  const client = new ClientProcess(setup, 'test1-start', 1);
  const first = await Promise.race([promise, client.opened]).finally(() => client.kill());
  expect([first, await admin.call('KEYS', 'lock:*')]).toMatchObject([{ code: 'STARTUP_WRITE' }, ['lock:payout']]);
});

it("checks the import before `setup`, but only on the user's own PostgreSQL, and not `setup` itself", async () => {
  const { port } = await countingServer();
  const query = "new pg.Pool({ connectionString: process.env.DATABASE_URL }).query('DELETE FROM a').catch(() => {})";
  const run = (name: string, code: string, isExternal: boolean): Promise<void> => {
    const path = write(name, `import pg from 'pg'; export default { withLock() {} }; ${code}`);
    const lock = { label: name, file: path, backend: 'postgres', env: ['DATABASE_URL'], topology } as const;
    return createTables(lock, [{ host: '127.0.0.1', port, tls: false }], isExternal);
  };
  await expect(run('import.mjs', query, true)).rejects.toMatchObject({ code: 'STARTUP_WRITE' });
  await Promise.all([run('other.mjs', query, false), run('setup.mjs', `export const setup = () => ${query}`, true)]);
});

it('says before loading that it cannot read the traffic of a program', async () => {
  const running = bench(['exec:cat', ...onOwnRedis, ...short], { room });
  await Promise.race([running.says('cannot keep'), running.ended]);
  running.kill('SIGINT');
  const { err } = await running.ended;
  expect(err).toContain(
    'cannot keep this lock from changing your server while it loads, because it is another program',
  );
});

it('says so for etcd, but not for a built-in lock', async () => {
  const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => said.mockRestore());
  await warnIfUnguarded({ label: 'etcd', file: null, backend: 'etcd', topology });
  await warnIfUnguarded({ label: 'ours', file: 'ours.mjs', backend: 'etcd', topology });
  expect(said.mock.calls).toEqual([[expect.stringMatching(/^ours: .* because it uses etcd\n/)]]);
});
