// Correct: a lease can be extended only twice, on purpose. The release throws if the lease has already expired.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const ifMine = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;

export default {
  async acquire(key, ttlMs) {
    const lock = { key, token: randomUUID(), extensions: 0 };
    return (await redis.set(key, lock.token, 'PX', ttlMs, 'NX')) === 'OK' && lock;
  },
  async extend(lock, ttlMs) {
    if ((lock.extensions += 1) > 2) return false;
    return (await redis.eval(ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, lock.key, lock.token, ttlMs)) === 1;
  },
  async release({ key, token }) {
    if ((await redis.eval(ifMine("'del', KEYS[1]"), 1, key, token)) === 0) throw new Error('this lock is not held');
  },
};
