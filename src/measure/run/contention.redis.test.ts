import { afterAll, expect, it } from 'vitest';
import { silent } from '../../base/observer.js';
import { planLoad } from '../../cli/simulate-options.js';
import type { LockTest } from '../../contract/index.js';
import { contentionTest, type Contention } from './contention.js';
import { flawless, lockFiles } from './lock-files.testing.js';
import { planOf } from './testing.js';

const files = lockFiles();
afterAll(files.remove);

async function contend(name: string, acquire: string, test: LockTest, signal: AbortSignal): Promise<Contention> {
  const source = `import Redis from 'ioredis';
import { setTimeout as sleep } from 'node:timers/promises';
const redis = new Redis(process.env.REDIS_URL);
const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
export default {
  async acquire(key, ttlMs) {
    const token = crypto.randomUUID();
    ${acquire}
    return { key, token };
  },
  release: ({ key, token }) => redis.eval(onlyMine, 1, key, token),
  close: () => redis.quit(),
};`;
  const plan = await planOf({ strategy: files.file(`${name}.mjs`, source), env: 'REDIS_URL' });
  return contentionTest(planLoad, plan, signal, silent)({ ...test, strategy: plan.strategies[0] }, 0.5);
}

const racy = `if (await redis.get(key)) return null;
    await redis.set(key, token, 'PX', ttlMs);`;

it('finds a race, and replays it with the options of its own run', async ({ signal }) => {
  const { finding } = await contend('racy', racy, flawless, signal);
  expect(finding).toMatchObject({ name: 'overlap', isMistake: true });
  expect(finding?.loadWords?.join(' ')).toMatch(/^--keys 1 .* --duration 1\.5s --stories 0$/);
});

it('is inconclusive after Ctrl-C', async () => {
  expect(await contend('interrupted', racy, flawless, AbortSignal.abort())).toEqual({ acquires: 0, violations: 0 });
});

it('attributes no overlap to a correct lock whose clients stall for longer than its lease', async ({ signal }) => {
  const stalling = `if (!(await redis.set(key, token, 'PX', 200, 'NX'))) return null;
    if ((await redis.incr('grants')) % 20 === 0) await sleep(230);`;
  const leases = [1000, 2000].map((ttlMs) => ({ ttlMs, ms: 200 }));
  expect((await contend('stalling', stalling, { ...flawless, leases }, signal)).finding).toBeUndefined();
});
