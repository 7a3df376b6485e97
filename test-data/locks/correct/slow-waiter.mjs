// Correct: a waiting client asks again only after 3 s. The lock is free at once after each job, and the server always answers.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 }).on('error', () => {});
  return {
    async withLock(key, ttlMs, job) {
      const token = randomUUID();
      while (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) await sleep(3000);
      try {
        return await job();
      } finally {
        await redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);
      }
    },
  };
};
