// A job that throws leaves the lock until its TTL.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
const FREE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
export default {
  async withLock(key, ttlMs, job) {
    const token = randomUUID();
    if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) throw new Error('busy');
    const result = await job();
    await redis.eval(FREE, 1, key, token);
    return result;
  },
};
