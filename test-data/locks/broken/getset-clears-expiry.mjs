// Wrong: acquire tests the lock with GETSET, which removes the expiry of the key. After one failed attempt of another client, the lock of a dead holder stays for ever. After https://github.com/dv/redis-semaphore/issues/23
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const ACQUIRE = `
  if redis.call('getset', KEYS[1], 'locked') then return 0 end
  redis.call('set', KEYS[2], ARGV[1], 'PX', ARGV[2])
  redis.call('pexpire', KEYS[1], ARGV[2])
  return 1`;
const RELEASE = "if redis.call('get', KEYS[2]) == ARGV[1] then return redis.call('del', KEYS[1], KEYS[2]) end return 0";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const release = ({ key, token }) => redis.eval(RELEASE, 2, key, `${key}:owner`, token);

  return {
    async acquire(key, ttlMs) {
      const lock = { key, token: randomUUID() };
      const start = performance.now();
      if (!(await redis.eval(ACQUIRE, 2, key, `${key}:owner`, lock.token, ttlMs))) return null;
      if (performance.now() - start < ttlMs / 2) return lock;
      await release(lock);
      return null;
    },
    release,
    close: () => redis.disconnect(),
  };
};
