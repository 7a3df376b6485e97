/** Follows the versions of a small lock from the simulated clock into their comparison. */
import { afterAll, expect, it, vi } from 'vitest';
import type { Costs } from '../../contract/index.js';
import { simulate } from '../../verify/virtual-time/simulate.js';
import { VirtualRunner } from '../../verify/virtual-time/virtual-runner.js';
import { lockFiles } from '../run/lock-files.testing.js';
import { planOf } from '../run/testing.js';
import { comparedVersions, type AgainstPlan } from './against.js';
import { costsWithReplay } from './replay.js';

const files = lockFiles();
afterAll(files.remove);

const { signal } = new AbortController();
/** The lock makes a single attempt. If ABORTS is yes, it aborts a job shortly before the lease ends. */
const file = files.file(
  'lock.mjs',
  `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
  export async function withLock(key, ttlMs, job) {
    const [token, controller] = [crypto.randomUUID(), new AbortController()];
    if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) throw new Error('busy');
    const timer = process.env.ABORTS === 'yes' && setTimeout(() => controller.abort(), 0.9 * ttlMs);
    try {
      return await job(controller.signal);
    } finally {
      clearTimeout(timer);
      await redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);
    }
  }`,
);
// Each second, two requests for one key arrive 10 ms apart, and each job takes 20 ms.
const rows = Array.from({ length: 10 }, (_, at) => `${1000 * (at >> 1) + 10 * (at % 2) + 1},a,20`);
const load = files.file('requests.csv', ['time_ms,key,duration_ms', ...rows].join('\n'));
const plan = await planOf({ strategy: file, env: ['REDIS_URL', 'ABORTS=no'], load });
const [strategy] = plan.strategies;
// Each count and each replay runs in a new process of this runner, so the tests cannot affect each other.
const runner = await VirtualRunner.open({ strategy, signal });
afterAll(() => runner.close());

it('has a new bug if only the old version aborts its job', async () => {
  const [aborting, plain] = await Promise.all(
    ['yes', 'no'].map(async (ABORTS) => {
      const version = { ...strategy, envValues: { ABORTS } };
      const { test } = await simulate({ strategy: version, stories: 0, signal });
      return { ...test!, strategy: version };
    }),
  );
  const against = { accepted: [], thresholds: [] } as unknown as AgainstPlan;
  const { newMistakes } = await comparedVersions(aborting, plain, null, against, signal);
  expect(newMistakes.map(({ name }) => name)).toEqual(['no-signal']);
});

it('records whether the old version waits by itself', async () => {
  const tested = { strategy, findings: [], untested: [], coverage: null } as unknown as Parameters<
    typeof comparedVersions
  >[1];
  const against = { accepted: [], thresholds: [] } as unknown as AgainstPlan;
  const { baseline, candidate } = await comparedVersions(
    { ...tested, waitsByItself: true },
    tested,
    null,
    against,
    signal,
  );
  expect([baseline?.waitsByItself, candidate.waitsByItself]).toEqual([true, undefined]);
});

it('counts the requests that give up after their first attempt', async () => {
  const costs = await runner.costs();
  // The one attempt takes one simulated round trip.
  expect(costs.givesUpAfterMs).toBeCloseTo(1, 0);
  expect(Math.min(...(costs.values['cost.gaveUp'] ?? [0]))).toBeGreaterThan(0.25);
});

it.each([
  ['no version waits by itself, so that lockbench retries', {}, [0, 0, 0]],
  ['the other version waits by itself, so that nobody retries', { waitsByItself: true }, [0.5, 0.5, 0.5]],
] as const)('replays the requests if %s', async (_, other, failed) => {
  using _open = vi.spyOn(VirtualRunner, 'open').mockResolvedValue(runner);
  using _close = vi.spyOn(runner, 'close').mockResolvedValue();
  const notReplayed = { strategy, costs: { values: {}, isAtRealServer: true } as Costs, ...other };
  const [costs] = await costsWithReplay(plan, [{ strategy }, notReplayed], signal);
  expect(costs.values['replay.failed']).toEqual(failed);
});
