import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import type { Result } from '../../contract/index.js';
import { privateServers } from '../../servers/private.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const portOnly = join(makeTempFolder(), 'port-only.mjs');
writeFileSync(
  portOnly,
  `import Redis from 'ioredis';
  const redis = new Redis(Number(new URL(process.env.REDIS_URL).port)).on('error', () => {});
  export default { acquire: async (key, ttl) => (await redis.set(key, 1, 'PX', ttl, 'NX')) && key, release: (key) => redis.del(key) };`,
);

it.each([
  ['single-fenced,single@client=node-redis,redis-semaphore,simple-redis-mutex --allow-global-keys', 0],
  [`${portOnly} --env REDIS_URL`, 2],
])('with --redis HOST/3, %s leaves database 0 alone', async (locks, exitCode) => {
  const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
  const { port } = own.servers.endpoints[0]!;
  const redis = new Redis(port, { db: 3 });
  const monitor = await redis.monitor();
  onTestFinished(() => (redis.disconnect(), monitor.disconnect(), own.close()));
  const databases = new Set<string>();
  monitor.on('monitor', (_time, [name]: string[], _source, database: string) => {
    if (/^(set|eval|del|unlink|scan)/i.test(name!)) databases.add(database);
  });
  const { code, err } = await bench(
    `--strategy ${locks} --redis redis://127.0.0.1:${port}/3 --keys 1 -d 300ms --warmup 0 -c 3`.split(' '),
  ).ended;
  expect([code, [...databases], await redis.keys('lockbench:*')], err).toEqual([exitCode, ['3'], []]);
});

it('follows the renewals of a lock that selects its own database', async () => {
  const renewing = readFileSync(join(import.meta.dirname, '../../../../test-data/locks/correct/renewal.mjs'), 'utf8');
  const file = join(makeTempFolder(), 'own-database.mjs');
  writeFileSync(file, renewing.replace('commandTimeout: 300', 'db: 3'));
  const load = '--stories 0 --ttl 1500ms --hold 2s -d 3s --warmup 0 -c 1 --keys 100 --format json';
  const { code, out, err } = await bench([file, ...load.split(' ')]).ended;
  expect(code, err).toBe(0);
  const [{ lockTest, requests, cutShortJobs = 0, overrunJobs = 0 }] = (JSON.parse(out) as Result).runs;
  expect(requests.succeeded).toBeGreaterThan(0);
  expect([lockTest?.database, cutShortJobs, overrunJobs]).toEqual([3, 0, 0]);
});
