/** Tests versions of a lock that renews its lease, with a search that injects almost no fault. */
import { testInRealTime, withOwnServers } from '../../verify/own-lock/lock-test.js';
import { simulate } from '../../verify/virtual-time/simulate.js';
import { lockFiles } from '../run/lock-files.testing.js';
import { planOf } from '../run/testing.js';

const source = `import Redis from 'ioredis';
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
  }`;

/** A version can set `limit` (the number of renewals), `hasSignal`, and `factor` (its lease as a multiple of the TTL). */
export async function renewingLock() {
  const { file, remove } = lockFiles();
  const plan = await planOf({ strategy: file('lock.mjs', source), env: ['REDIS_URL', 'VERSION={}'] });
  const { signal } = new AbortController();
  const request = { stories: 1, isCompared: true, signal };
  const versionOf = (version: object) => ({ ...plan.strategies[0], envValues: { VERSION: JSON.stringify(version) } });
  return {
    simulated: async (version: object) => (await simulate({ ...request, strategy: versionOf(version) })).test!,
    timed: (version: object) =>
      withOwnServers(versionOf(version), plan, async (setup) => {
        return (await testInRealTime({ ...setup, signal }, request)).test;
      }),
    remove,
  };
}
