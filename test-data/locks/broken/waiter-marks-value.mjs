// Wrong: a waiter appends a mark to the value, to ask for a wake-up message. The holder's release then no longer finds its token.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const take = `if redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX') then return 1 end
  redis.call('append', KEYS[1], '+') return 0`;
const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    return (await redis.eval(take, 1, key, token, ttlMs)) === 1 && { key, token };
  },
  async release({ key, token }) {
    if ((await redis.eval(free, 1, key, token)) === 0) throw new Error('this lock is not held');
  },
};
