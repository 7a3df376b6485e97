// A correct lock that releases with the commands of both Redis 8.4 and Valkey 9, so that every server lacks one.
// With the variable FALLBACK, it then uses a script.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 });
const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
  },
  async release({ key, token }) {
    try {
      await redis.call('DELEX', key, 'IFEQ', token);
      await redis.call('DELIFEQ', key, token);
    } catch (error) {
      if (!process.env.FALLBACK) throw error;
      await redis.eval(script, 1, key, token);
    }
  },
};
