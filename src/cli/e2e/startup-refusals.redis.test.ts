/** Checks that each process which loads a user's lock guards the user's own server. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { StrategyPlan } from '../../contract/index.js';
import { runPage } from '../../reports/benchmark/page.js';
import { result, run as runOf } from '../../reports/benchmark/testing.js';
import { countingServer } from '../../user-code/guard/guard.testing.js';
import { withPermission } from '../../user-code/permission.js';
import { warnIfUnguarded } from '../../verify/own-lock/first-look.js';
import { createTables } from '../../verify/own-lock/tables.js';
import { ClientProcess } from '../../verify/real-time/client-process.js';
import { withConsent } from '../consent.js';
import { parseArguments } from '../parse.js';
import { bench } from '../testing.js';
import { setUpOwnRedis, short, topology } from './startup-writes.testing.js';
import { summaryOfRun } from '../../reports/benchmark/answer.js';

const { admin, endpoints, room, file, onOwnRedis } = await setUpOwnRedis();

function write(name: string, text: string): string {
  writeFileSync(join(room, name), text);
  return join(room, name);
}

it('stops a benchmark whose startup code deletes a key', async () => {
  const refused = await bench([file, ...onOwnRedis, ...short], { room }).ended;
  expect([refused.code, await admin.call('GET', 'lock:payout')], refused.err).toEqual([2, '1']);
  expect(refused.err).toMatch(/clears\.mjs:3: `DEL lock:payout` [^]*import only the lock[^]*--allow-startup-writes/);
});

const lockWith = (more: string): string => `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
  const clear = () => redis.keys('lock:*').then((keys) => keys.length > 0 && redis.del(keys));
  let cleared;
  const acquire = async (key, ttlMs, token = crypto.randomUUID()) => (await redis.set(key, token, 'PX', ttlMs, 'NX')) && { key, token };
  const release = ({ key, token }) => redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);
  export default { acquire, release, ${more} };`;

it.each([
  ['first call', 'acquire: async (key, ttlMs) => (await (cleared ??= clear()), acquire(key, ttlMs))'],
  ['close()', 'close: clear'],
])('stops a benchmark whose %s deletes the keys that it finds', async (name, more) => {
  const { code, err } = await bench([write(`${name[0]}.mjs`, lockWith(more)), ...onOwnRedis, ...short], { room }).ended;
  expect([code, await admin.call('GET', 'lock:payout')], err).toEqual([2, '1']);
  expect(err).toContain('`DEL lock:payout` would delete');
});

it('stops a program in a call of a load test', async () => {
  const upload = write('upload', 'keep');
  const app = `import { execFileSync } from 'node:child_process';
    export default { setup() {}, calls: { sweep: () => void execFileSync('rm', [${JSON.stringify(upload)}]) } };`;
  const words = [write('sweep.calls.mjs', app), '--env', 'REDIS_URL', '--rate', '20', '-d', '300ms', '--workers', '1'];
  const { code, err } = await bench(words, { room }).ended;
  expect([code, existsSync(upload)], err).toEqual([2, true]);
  expect(err).toMatch(/in a call, your code starts the program `rm [^]*--allow-programs/);
});

it('stops a comparison', { tags: ['long'] }, async () => {
  const { code, err } = await bench(['compare', '--baseline', 'single', '--candidate', file, ...onOwnRedis], { room })
    .ended;
  expect([code, await admin.call('GET', 'lock:payout')], err).toEqual([2, '1']);
});

/** Loads the lock in a client of the test cases on the wall clock. Resolves with the refusal if there is one. */
function openClient(): Promise<unknown> {
  const { promise, resolve: onRefusal } = Promise.withResolvers();
  const strategy = { label: 'clears', file, env: ['REDIS_URL'], backend: 'redis', topology } as unknown as StrategyPlan;
  const setup = { strategy, endpoints, isExternal: true, namePrefix: '0badcafe:test', hasProxies: true, onRefusal };
  const client = new ClientProcess(setup, 'test1-start', 1);
  return Promise.race([promise, client.opened]).finally(() => client.kill());
}

it("stops a client of the test cases on the wall clock, but not its write to the run's own key", async () => {
  await admin.call('SET', 'lock:0badcafe:1', '1');
  const first = await openClient();
  expect([first, await admin.call('KEYS', 'lock:*')]).toMatchObject([{ code: 'STARTUP_WRITE' }, ['lock:payout']]);
});

it('lets startup code delete a key if the option permits it, and repeats the option in the report', async () => {
  const args = await parseArguments(['--allow-startup-writes'], ['run']);
  // The outer call removes the permission from this process afterwards.
  const { repeat } = await withPermission({}, () =>
    withConsent(args, async () => {
      await openClient();
      return runPage(result([runOf('clears')], { folder: 'results/1' }));
    }),
  );
  expect(await admin.call('GET', 'lock:payout')).toBeNull();
  expect(repeat?.command).toMatch(/--plan .* --allow-startup-writes/);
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

it('says first that a load ran out of connections', () => {
  const kinds = [
    { count: 9, source: 'thrown', during: 'acquire', message: 'error: sorry, too many clients already' } as const,
  ];
  const [first] = summaryOfRun(result([runOf('ours', { errorTable: { kinds, otherCount: 0 } })])).answer;
  expect(first).toMatch(/^ours: this load ran out of PostgreSQL connections/);
});
