import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { eachCase } from '../../../base/cases.testing.js';
import { simulateLock } from '../../../api/simulate.js';
import { makeTempFolder, removeTempFolders } from '../../../cli/testing.js';

afterAll(removeTempFolders);

/** `more` runs in each job, in line 7. */
const lockFile = (more: string): string => `import Redis from 'ioredis';
const [redis, news] = [1, 2].map(() => new Redis(process.env.REDIS_URL).setMaxListeners(0));
const [shutdown, cache] = [new AbortController(), new Set()];
export async function withLock(key, ttlMs, job) {
  const token = crypto.randomUUID();
  if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) return;
  ${more};
  await job().finally(() => redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token));
}`;

eachCase(
  [
    [
      'grow',
      `shutdown.signal.addEventListener('abort', () => token); redis.on('close', () => token); setInterval(() => {}, 60_000); await news.subscribe(key);
      await redis.multi().set(token, 1).rpush('history', token).exec()`,
      ['listeners 2000 in line 7', 'timers 1000 in line 7', 'subscriptions 500', 'keys 1000', 'entries 1000'],
    ],
    [
      'have a limit or end by themselves',
      `await redis.multi().incr(key + ':fence').set(token, 1, 'EX', 600).exec(); setTimeout(() => {}, 600_000);
      const other = redis.duplicate().on('error', () => {}); await other.ping(); other.disconnect();
      if (cache.size < 40) { cache.add(token); redis.on('close', () => token); }`,
      [],
    ],
  ] as const,
  'a search names a leak only for things that stay. These things %s',
  async (_, more, leaks) => {
    const file = join(makeTempFolder(), 'lock.mjs');
    writeFileSync(file, lockFile(more));
    const { findings, message } = await simulateLock(file, { env: 'REDIS_URL', stories: 1 });
    const found = findings.flatMap(({ leak }) => leak ?? []);
    expect(
      found.map(
        ({ what, perThousandJobs, origin }) => `${what} ${perThousandJobs}${origin ? ` in line ${origin.line}` : ''}`,
      ),
    ).toEqual(leaks);
    expect(message.includes('[leak]: 1,000 jobs leave 2,000 listeners behind (lock.mjs:7)')).toBe(leaks.length > 0);
  },
);
