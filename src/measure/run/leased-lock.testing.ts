/** An adapter whose lease a test can choose. */
import type { LockTest, RunResult } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { flawless, shortLoad, type LockFiles } from './lock-files.testing.js';

/** The variable LEASE computes the lease from `ttlMs` and `key`. */
const source = `import Redis from 'ioredis';
  const leaseOf = new Function('ttlMs', 'key', 'return ' + process.env.LEASE);
  export default ({ urls }) => {
    const redis = new Redis(urls[0], { commandTimeout: 1000, db: 1 }).on('error', () => {});
    return {
      async acquire(key, ttlMs) {
        const token = crypto.randomUUID();
        return (await redis.set(key, token, 'PX', leaseOf(ttlMs, key), 'NX')) === 'OK' && { key, token };
      },
      release: ({ key, token }) =>
        redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token),
    };
  };`;

/** The test result that makes a run read the leases of its own grants. */
export const probed: LockTest = { ...flawless, showsLease: true, database: 1 };

/** Writes the adapter. All its plans share one catalogue. */
export async function leasedLock({ file, measurePlan }: LockFiles) {
  const strategy = file('leased.mjs', source);
  const catalogue = await openCatalogue({ strategy, env: 'LEASE=ttlMs' });
  const measure = async (lease: string, options: RawOptions, test = probed): Promise<RunResult> => {
    const given = { ...shortLoad, strategy, env: `LEASE=${lease}`, keys: '2', duration: '200ms', ...options };
    return (await measurePlan(resolvePlan(given, catalogue, 7), test)).runs[0];
  };
  return { strategy, catalogue, measure };
}
