// A correct lock that throws if the key is busy, ignores an error reply, and logs to stderr.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 });
const release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    if ((await redis.set(key, token, 'PX', ttlMs, 'NX')) !== null) return { key, token };
    console.error(`customer ${Date.now()} has to wait`);
    throw new Error(`${key} is busy for ${token}, password=made-up`);
  },
  async release({ key, token }) {
    await redis.eval(release, 1, key, token);
    await redis.call('INCR').catch(() => {});
  },
};
