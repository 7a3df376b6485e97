// Correct: an owner may enter again, which makes a resent command harmless, and each attempt has a random token.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const ENTER = `
  local owner = redis.call('get', KEYS[1])
  if owner and owner ~= ARGV[1] then return 0 end
  redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
  return 1`;
const ifOwner = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  redis.defineCommand('enter', { numberOfKeys: 1, lua: ENTER });
  redis.defineCommand('leave', { numberOfKeys: 1, lua: ifOwner("'del', KEYS[1]") });
  redis.defineCommand('stay', { numberOfKeys: 1, lua: ifOwner("'pexpire', KEYS[1], ARGV[2]") });

  return {
    async acquire(key, ttlMs) {
      const token = `token:${randomUUID()}`;
      const start = performance.now();
      if (!(await redis.enter(key, token, ttlMs))) return false;
      if (performance.now() - start < ttlMs / 2) return { key, token };
      await redis.leave(key, token);
      return false;
    },
    async extend(lock, ttlMs) {
      const start = performance.now();
      return (await redis.stay(lock.key, lock.token, ttlMs)) === 1 && performance.now() - start < ttlMs && lock;
    },
    release: async ({ key, token }) => (await redis.leave(key, token)) === 1,
    close: () => redis.disconnect(),
  };
};
