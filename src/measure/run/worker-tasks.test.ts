/** Tests that workers get the run's secret and key prefix, which they need to hide values and to guard the user's server. */
import { afterAll, expect, it } from 'vitest';
import type { Plan } from '../../contract/index.js';
import { privateServers } from '../../servers/private.testing.js';
import { flawless, lockFiles } from './lock-files.testing.js';

const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
const { file, measure, remove } = lockFiles();
afterAll(async () => {
  await own.close();
  remove();
});

const onOwnServer = (plan: Plan): Plan => ({
  ...plan,
  servers: 'external',
  external: { redis: own.servers.endpoints },
});
const run = (strategy: string, workers: string) =>
  measure({ strategy, workers, env: 'REDIS_URL', keys: '1' }, flawless, onOwnServer);
const client = `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  export const close = () => redis.disconnect();`;

it('recognises a hidden key as the same in all workers', async () => {
  await own.servers.controls[0].call('SET', 'session:ann@example.com', 'open');
  const strategy = file(
    'common-key.mjs',
    `${client}
    export async function acquire(key, ttlMs) {
      await redis.get('session:ann@example.com');
      return (await redis.set(key, 'held', 'PX', ttlMs, 'NX')) === 'OK' && { key };
    }
    export const release = ({ key }) => redis.del(key);`,
  );
  const { runs } = await run(strategy, '2');
  const read = runs[0].profile!.kinds.find(({ command }) => command === 'GET')!;
  expect(read.commonKey).toEqual({ key: 'session:?', count: read.count });
});

it("lets a timer of the startup code renew the run's locks on the user's own server", async () => {
  const strategy = file(
    'renews.mjs',
    `${client}
    const renewals = [];
    setInterval(() => renewals.splice(0).forEach(({ key, ttlMs, done }) => redis.pexpire(key, ttlMs).then(done)), 2).unref();
    export async function acquire(key, ttlMs) {
      if ((await redis.set(key, 'held', 'PX', ttlMs, 'NX')) !== 'OK') return false;
      await new Promise((done) => renewals.push({ key, ttlMs, done }));
      return { key };
    }
    export const release = ({ key }) => redis.del(key);`,
  );
  const { runs } = await run(strategy, '1');
  expect(runs[0].profile!.kinds).toContainEqual(expect.objectContaining({ command: 'PEXPIRE', failed: 0 }));
});

it("profiles all jobs of the user's load, even if each client has its own key", async () => {
  const strategy = file(
    'own-keys.mjs',
    `${client}
    export const acquire = async (key, ttlMs) => (await redis.set(key, 'held', 'PX', ttlMs, 'NX')) === 'OK' && { key };
    export const release = ({ key }) => redis.del(key);`,
  );
  const load = { workers: '1', 'key-choice': 'own', hold: '0', think: '0', operations: '1500', duration: '30s' };
  const { runs } = await measure({ strategy, env: 'REDIS_URL', ...load }, flawless, onOwnServer);
  expect(runs[0].profile!.jobs).toBeGreaterThan(1400);
});
