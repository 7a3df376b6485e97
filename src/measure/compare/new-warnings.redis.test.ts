import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { Coverage, LockFinding, StrategyPlan } from '../../contract/index.js';
import { catalogueFor } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { newWarnings } from './new-bugs.js';

afterAll(removeTempFolders);

/** @param run Source code that runs `job` and then calls `release`. */
async function lockWith(run: string): Promise<StrategyPlan> {
  const file = join(makeTempFolder(), 'lock.mjs');
  writeFileSync(
    file,
    `import Redis from 'ioredis';
    export default ({ urls }) => {
      const redis = new Redis(urls[0]).on('error', () => {});
      const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
      async function withLock(key, ttlMs, job) {
        const token = crypto.randomUUID();
        const release = () => redis.eval(script, 1, key, token);
        if (await redis.set(key, token, 'PX', ttlMs, 'NX')) await ${run};
      }
      return { withLock };
    };`,
  );
  return resolvePlan({ strategy: file }, await catalogueFor({ strategy: file }), 1).strategies[0];
}

it('replays a warning on the old version, whose own search has missed it', { timeout: 120_000 }, async () => {
  const { signal } = new AbortController();
  // The release is step 3 in these locks. A new version with more commands has it at a later step.
  const story = { number: 1, trouble: 'none', mistake: 'crashes', text: 'ttl=1000,p1@0+10,error@p1.5' } as const;
  const crashes: LockFinding = { name: 'crashes', isMistake: false, story };
  const against = async (run: string): Promise<readonly LockFinding[]> => {
    const lock = { strategy: await lockWith(run), coverage: { time: 'virtual' } as Coverage };
    return newWarnings({ ...lock, findings: [] }, { ...lock, findings: [crashes] }, signal);
  };
  expect(await against('job().finally(() => void release())')).toEqual([]);
  expect(await against('job().finally(() => release().catch(() => {}))')).toEqual([crashes]);
});
