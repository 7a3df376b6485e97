// Three commands in one pipeline.
import Redis from 'ioredis';
import { randomUUID } from 'node:crypto';
const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 }).on('error', () => {});
  return {
    async acquire(key, ttlMs) {
      const token = randomUUID();
      const [, , [, ok]] = await redis
        .pipeline()
        .get(key + ':paused')
        .get(key + ':limit')
        .set(key, token, 'PX', ttlMs, 'NX')
        .exec();
      return ok === 'OK' && { key, token };
    },
    release: ({ key, token }) => redis.eval(free, 1, key, token),
    close: () => redis.disconnect(),
  };
};
