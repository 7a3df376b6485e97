/** Tests that workers get the run's secret and key prefix, which they need to hide values and to guard the user's server. */
import { afterAll, expect, it } from 'vitest';
import type { Plan, Result } from '../../contract/index.js';
import { openCatalogue, type Catalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { privateServers } from '../../servers/private.testing.js';
import { nameOfFile } from '../../user-code/lock-file.js';
import { lockFiles, shortLoad } from './lock-files.testing.js';

const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
const { file, measurePlan, remove } = lockFiles();
afterAll(async () => {
  await own.close();
  remove();
});

const onOwnServer = (plan: Plan): Plan => ({
  ...plan,
  servers: 'external',
  external: { redis: own.servers.endpoints },
});
const client = `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  export const close = () => redis.disconnect();`;

/** The catalogue of the first lock file. Describing a file starts processes, and gives the same result for each. */
let described: Catalogue | undefined;

async function run(strategy: string, load: RawOptions): Promise<Result> {
  const options = { ...shortLoad, strategy, env: 'REDIS_URL', ...load };
  described ??= await openCatalogue(options);
  const [first] = described.files.values();
  const own = { ...first, file: strategy, strategy: { ...first.strategy, name: nameOfFile(strategy) } };
  return measurePlan(onOwnServer(resolvePlan(options, { ...described, files: new Map([[strategy, own]]) }, 7)));
}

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
  const { runs } = await run(strategy, { workers: '2', keys: '1' });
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
  const { runs } = await run(strategy, { workers: '1', keys: '1' });
  expect(runs[0].profile!.kinds).toContainEqual(expect.objectContaining({ command: 'PEXPIRE', failed: 0 }));
});

it("profiles all jobs of the user's load, even if each client has its own key", async () => {
  const strategy = file(
    'own-keys.mjs',
    `${client}
    export const acquire = async (key, ttlMs) => (await redis.set(key, 'held', 'PX', ttlMs, 'NX')) === 'OK' && { key };
    export const release = ({ key }) => redis.del(key);`,
  );
  const load = { workers: '1', 'key-choice': 'own', hold: '1ms', think: '0', operations: '1500', duration: '30s' };
  const { runs } = await run(strategy, load);
  expect(runs[0].profile!.jobs).toBeGreaterThan(1400);
});
