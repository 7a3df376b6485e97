/** The lock of `init --like failover-sentinel` with both clients. They share one failover, because it takes seconds. */
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { openServers, type RunningServers, type ServerHost } from '../../backends/open-servers.js';
import { codeLike } from '../generated-lock.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

interface Lock {
  withLock(name: string, ttlMs: number, job: () => Promise<string>, waitMs: number): Promise<string>;
  close(): Promise<void>;
}

const patienceMs = 60_000;
const locks: Lock[] = [];
let host: ServerHost;
let servers: RunningServers;

/** Runs one job with each client, and returns "done" or the error for each. */
function runJobs(name: string, waitMs = patienceMs): Promise<string[]> {
  return Promise.all(
    locks.map((lock, at) => lock.withLock(name + at, 10_000, async () => 'done', waitMs).catch(String)),
  );
}

beforeAll(async () => {
  host = await openServers('redis', { kind: 'auto', image: '', persistence: 'none', keyPrefix: 'test:' });
  servers = await host.provision({ kind: 'sentinel', nodes: 1, replicas: 2 });
  const project = makeTempFolder();
  symlinkSync(join(import.meta.dirname, '../..', '..', '..', 'node_modules'), join(project, 'node_modules'));
  for (const client of ['ioredis', 'redis']) {
    const file = join(project, `${client}.mjs`);
    writeFileSync(file, codeLike('failover-sentinel', file, new Set([client])).lock);
    locks.push((await import(pathToFileURL(file).href)) as Lock);
  }
});

beforeEach(() => {
  vi.unstubAllEnvs();
  vi.stubEnv('REDIS_SENTINELS', servers.sentinels.map(({ endpoint }) => `${endpoint.host}:${endpoint.port}`).join());
  vi.stubEnv('REDIS_MASTER_NAME', 'lockbench');
});

afterAll(async () => {
  await Promise.all(locks.map((lock) => lock.close()));
  await host.close();
  vi.unstubAllEnvs();
  removeTempFolders();
});

it.each([
  ['REDIS_SENTINELS', ''],
  ['REDIS_SENTINELS', 'redis://127.0.0.1'],
  ['REDIS_MASTER_NAME', ''],
  ['REDIS_MASTER_NAME', 'another'],
  ['REDIS_DB', 'three'],
  ['REDIS_DB', '99'],
])('names %s if it is "%s", and does not wait for the lock', async (variable, value) => {
  vi.stubEnv(variable, value);
  for (const outcome of await runJobs('wrong')) expect(outcome).toMatch(new RegExp(`^Error: .*${variable}`));
});

it.each(['REDIS', 'REDIS_SENTINEL'])('names %s_PASSWORD if it is wrong', async (prefix) => {
  vi.stubEnv(`${prefix}_USERNAME`, 'app');
  vi.stubEnv(`${prefix}_PASSWORD`, 'wrong');
  for (const outcome of await runJobs('wrong')) expect(outcome).toMatch(new RegExp(`${prefix}_PASSWORD.*WRONGPASS`));
});

it('works in database 3 as an ACL user with only the commands that the file names', async () => {
  const [primary] = servers.controls;
  const commands = ['+set', '+get', '+del', '+pexpire', '+eval', '+wait', '+select'];
  await primary.call('ACL', 'SETUSER', 'app', 'on', '>p@:/%x', '~lock:*', ...commands);
  vi.stubEnv('REDIS_USERNAME', 'app');
  vi.stubEnv('REDIS_PASSWORD', 'p@:/%x');
  vi.stubEnv('REDIS_DB', '3');
  expect(await runJobs('user')).toEqual(['done', 'done']);
  expect(String(await primary.call('CLIENT', 'LIST')).match(/ db=3 .* user=app/g)).toHaveLength(2);
});

it('shares WAIT between calls, because it blocks the connection', async () => {
  const [primary] = servers.controls;
  await primary.call('CONFIG', 'RESETSTAT');
  const outcomes = await Promise.all(Array.from({ length: 100 }, (_, at) => runJobs(`many ${at} `)));
  expect(outcomes.flat()).toEqual(Array(200).fill('done'));
  const waits = /cmdstat_wait:calls=(\d+)/.exec(String(await primary.call('INFO', 'commandstats')))?.[1];
  expect(Number(waits)).toBeLessThan(50);
});

it('runs no job that no replica has confirmed', async () => {
  expect(await runJobs('before')).toEqual(['done', 'done']);
  const replicas = servers.controls.slice(1);
  await Promise.all(replicas.map((replica) => replica.freeze()));
  const outcomes = await runJobs('alone', 0);
  await Promise.all(replicas.map((replica) => replica.thaw()));
  for (const outcome of outcomes) expect(outcome).toMatch(/^LockTimeout: /);
});

it('leaves a silent primary', { timeout: 3 * patienceMs }, async () => {
  expect(await runJobs('connected')).toEqual(['done', 'done']);
  await servers.controls[0]?.freeze();
  expect(await runJobs('after')).toEqual(['done', 'done']);
});
