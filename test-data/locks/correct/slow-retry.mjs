// Correct: it waits by itself and asks again every 2 s, which suits the long TTLs of its app.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    for (let tries = 0; tries < 3; tries++) {
      if (await redis.set(key, token, 'PX', ttlMs, 'NX')) return { key, token };
      await new Promise((done) => setTimeout(done, 2000));
    }
    throw new Error('busy');
  },
  release: ({ key, token }) =>
    redis.eval("return redis.call('get',KEYS[1])==ARGV[1] and redis.call('del',KEYS[1])", 1, key, token),
};
