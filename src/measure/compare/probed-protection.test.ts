/** Follows the protection of a lock from its probes into a comparison, with a search that injects almost no fault. */
import { afterAll, expect, it } from 'vitest';
import { testInRealTime, withOwnServers } from '../../verify/own-lock/lock-test.js';
import { simulate } from '../../verify/virtual-time/simulate.js';
import { lockFiles } from '../run/lock-files.testing.js';
import { planOf } from '../run/testing.js';
import { lostProtection } from './lost-protection.js';

const files = lockFiles();
afterAll(files.remove);

const { signal } = new AbortController();
const file = files.file(
  'lock.mjs',
  `import Redis from 'ioredis';
  const { limit = Infinity, hasSignal = true, factor = 1 } = JSON.parse(process.env.VERSION);
  const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
  const ifOwner = (call) => \`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(\${call}) end return 0\`;
  export async function withLock(key, ttlMs, job) {
    const [token, controller, leaseMs] = [crypto.randomUUID(), new AbortController(), factor * ttlMs];
    if (!(await redis.set(key, token, 'PX', leaseMs, 'NX'))) throw new Error('busy');
    let renewals = 0;
    const timer = setInterval(async () => {
      if (renewals++ >= limit) return;
      const reply = await redis.eval(ifOwner("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, leaseMs).catch(() => 0);
      if (reply === 0) controller.abort();
    }, leaseMs / 2);
    try {
      return await job(hasSignal ? controller.signal : undefined);
    } finally {
      clearInterval(timer);
      await redis.eval(ifOwner("'del', KEYS[1]"), 1, key, token).catch(() => {});
    }
  }`,
);
const plan = await planOf({ strategy: file, env: ['REDIS_URL', 'VERSION={}'] });
const [strategy] = plan.strategies;
const request = { stories: 1, isCompared: true, signal };
const versionOf = (version: object) => ({ ...strategy, envValues: { VERSION: JSON.stringify(version) } });

const simulated = async (version: object) => (await simulate({ ...request, strategy: versionOf(version) })).test!;

const timed = (version: object) =>
  withOwnServers(versionOf(version), plan, async (setup) => {
    return (await testInRealTime({ ...setup, signal }, request)).test;
  });

async function lossesOf(test: typeof simulated, ...versions: object[]): Promise<string[]> {
  const [before, now] = await Promise.all(versions.map(test));
  return lostProtection(before, now, [], []).map(({ name }) => name);
}

it('measures how long a job keeps its lock, and finds a lost renewal and a lost signal', async () => {
  const [before, now] = await Promise.all([{}, { limit: 1, hasSignal: false }].map(simulated));
  expect(before).toMatchObject({ abortsJobs: true, protection: { keptMs: 300_000, isLost: false, isTold: true } });
  // The only renewal comes after half a lease.
  expect(now.protection).toEqual({ leaseMs: 1000, keptMs: expect.closeTo(1500, -2), isLost: true, isTold: false });
  expect(lostProtection(before, now, [], []).map(({ name }) => name)).toEqual(['no-renewal', 'no-signal']);
});

it.each([
  ['a higher limit', { limit: 3 }, { limit: 6 }],
  ['a longer lease', { limit: 3 }, { limit: 3, factor: 3 }],
])('passes %s', { tags: ['long'] }, async (_, before, now) => {
  expect(await lossesOf(simulated, before, now)).toEqual([]);
});

it.each([
  ['a single renewal', { limit: 1 }, ['no-renewal']],
  ['a lost signal', { hasSignal: false }, ['no-signal']],
  ['no change', {}, []],
])('judges %s on the wall clock', { tags: ['long'], timeout: 180_000 }, async (_, now, names) => {
  expect(await lossesOf(timed, {}, now)).toEqual(names);
});
