// @module-tag long
/** Measures adapters that give up by themselves, or throw, on a real server. */
import { dirname } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runBenchmark } from './benchmark.js';
import { flawless, lockFiles } from './lock-files.testing.js';
import { planOf } from './testing.js';

const { file, measure, remove } = lockFiles();
afterAll(remove);

const adapter = (name: string, acquire: string): string =>
  file(
    name,
    `import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0]);
  let calls = 0;
  const take = (key, ttlMs) => redis.set(key, 'x', 'PX', ttlMs, 'NX');
  return { async acquire(key, ttlMs) { ${acquire} }, release: (key) => redis.del(key) };
};`,
  );

it('a lock that retries and gives up has failed requests, no errors, and misses a latency limit', async () => {
  const strategy = adapter(
    'gives-up.mjs',
    `for (let left = 3; left > 0; left -= 1, await sleep(5)) if (await take(key, ttlMs)) return key;
    throw new Error('taken');`,
  );
  const load = { workers: 2, contenders: 1, keys: 1, hold: '100ms', duration: '1s' };
  const plan = await planOf({ strategy, ...load, threshold: ['errors==0', 'wait.max<5s'] });
  const [run] = (await runBenchmark(plan, { out: dirname(strategy), control: false })).runs;
  expect(run.lockTest?.waitsByItself).toBe(true);
  expect(run.requests.gaveUp).toBeGreaterThan(0);
  expect(run.tries).toBeLessThanOrEqual(run.attempts);
  expect(run.thresholds).toMatchObject([{ ok: true }, { ok: false, why: expect.stringContaining('gave up') }]);
});

it('counts the errors on a free key, although each retry succeeds', async () => {
  const strategy = adapter(
    'flaky.mjs',
    `if ((calls += 1) % 2 === 0) throw new Error('taken');
    return (await take(key, ttlMs)) && key;`,
  );
  const [run] = (await measure({ strategy, contenders: 1, 'key-choice': 'own', threshold: 'errors==0' }, flawless))
    .runs;
  expect(run.requests).toMatchObject({ gaveUp: 0, failed: 0 });
  expect(run.thresholds).toMatchObject([{ ok: false, observed: run.errorTable.kinds[0].count }]);
});
