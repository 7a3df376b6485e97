// A lock file of 72363dd in the form with a job.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  return {
    async withLock(key, ttlMs, job) {
      const token = randomUUID();
      while ((await redis.set(key, token, 'PX', ttlMs, 'NX')) !== 'OK')
        await new Promise((wake) => setTimeout(wake, 5 + Math.random() * 20));
      try {
        return await job();
      } finally {
        await redis.eval(free, 1, key, token);
      }
    },
    close: () => redis.quit(),
  };
};
