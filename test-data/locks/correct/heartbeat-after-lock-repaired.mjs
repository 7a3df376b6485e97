// Correct: a lock whose owner has no heartbeat key counts as free, and the heartbeat is written before the lock. Only the heartbeat has a TTL.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const CLAIM = `
  local owner = redis.call('get', KEYS[1])
  if owner and owner ~= ARGV[1] and redis.call('exists', owner) == 1 then return 0 end
  redis.call('set', KEYS[1], ARGV[1])
  return 1`;
const BEAT = "if redis.call('get', KEYS[1]) == KEYS[2] then return redis.call('pexpire', KEYS[2], ARGV[1]) end return 0";
const LEAVE = `
  local alive = redis.call('del', KEYS[2])
  if redis.call('get', KEYS[1]) ~= KEYS[2] then return 0 end
  redis.call('del', KEYS[1])
  return alive`;

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const release = async ({ key, heartbeat }) => (await redis.eval(LEAVE, 2, key, heartbeat)) === 1;
  return {
    async acquire(key, ttlMs) {
      const lock = { key, heartbeat: `heartbeat:${randomUUID()}` };
      const start = performance.now();
      await redis.set(lock.heartbeat, '1', 'PX', ttlMs);
      const claimed = await redis.eval(CLAIM, 1, key, lock.heartbeat);
      if (claimed && performance.now() - start < ttlMs / 2) return lock;
      await release(lock);
      return null;
    },
    async extend(lock, ttlMs) {
      const start = performance.now();
      return (await redis.eval(BEAT, 2, lock.key, lock.heartbeat, ttlMs)) === 1 && performance.now() - start < ttlMs && lock;
    },
    release,
    close: () => redis.disconnect(),
  };
};
