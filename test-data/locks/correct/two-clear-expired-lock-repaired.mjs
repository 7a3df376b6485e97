// Correct: the expiry is in the value, by the server's clock. An expired lock is deleted only if it is still the one that was read. The key has no TTL and needs none.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const deleteIfEqual = (key, value) =>
    redis.eval("if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0", 1, key, value);

  async function take(key, value, now) {
    if (await redis.setnx(key, value)) return true;
    const current = await redis.get(key);
    if (current === null || Number.parseInt(current, 10) >= now) return false;
    await deleteIfEqual(key, current);
    return (await redis.setnx(key, value)) === 1;
  }

  return {
    async acquire(key, ttlMs) {
      const start = performance.now();
      const [seconds, micros] = await redis.time();
      const now = seconds * 1000 + Math.floor(micros / 1000);
      const value = `${now + ttlMs}/${randomUUID()}`;
      if (!(await take(key, value, now))) return null;
      if (performance.now() - start < ttlMs * 0.9) return { key, value };
      await deleteIfEqual(key, value);
      return null;
    },
    release: async ({ key, value }) => (await deleteIfEqual(key, value)) === 1,
    close: () => redis.disconnect(),
  };
};
