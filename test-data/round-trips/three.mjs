// Three round trips.
import Redis from 'ioredis';
import { randomUUID } from 'node:crypto';
const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 }).on('error', () => {});
  return {
    async acquire(key, ttlMs) {
      const token = randomUUID();
      const set = () => redis.set(key, token, 'PX', ttlMs, 'NX');
      await redis.get(key + ':paused');
      await redis.get(key + ':limit');
      const ok = await set();
      return ok === 'OK' && { key, token };
    },
    release: ({ key, token }) => redis.eval(free, 1, key, token),
    close: () => redis.disconnect(),
  };
};
