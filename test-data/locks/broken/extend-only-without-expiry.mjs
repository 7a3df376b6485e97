// Wrong: the renewal copies NX from the acquire. PEXPIRE NX only sets a first expiry, so extend always reports a lost lock.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const ifMine = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;

export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
  },
  async extend({ key, token }, ttlMs) {
    return (await redis.eval(ifMine("'pexpire', KEYS[1], ARGV[2], 'NX'"), 1, key, token, ttlMs)) === 1;
  },
  release: ({ key, token }) => redis.eval(ifMine("'del', KEYS[1]"), 1, key, token),
};
