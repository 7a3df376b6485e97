// Wrong: the holder is a member of a sorted set, with the end of its lease as the score. Extend moves the score, but computes the expiry of the set from its old expiry. The set expires during the extended lease, and a second client gets the lock. After https://github.com/symfony/symfony/pull/37977
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const NOW = "local time = redis.call('time') local now = time[1] * 1000 + math.floor(time[2] / 1000)";
const PRUNE = `${NOW} redis.call('zremrangebyscore', KEYS[1], '-inf', now - 1)`;
const ACQUIRE = `${PRUNE}
  if redis.call('zcard', KEYS[1]) > 0 then return 0 end
  redis.call('zadd', KEYS[1], now + ARGV[2], ARGV[1])
  return redis.call('pexpire', KEYS[1], ARGV[2] + 10)`;
const EXTEND = `${PRUNE}
  if not redis.call('zscore', KEYS[1], ARGV[1]) then return 0 end
  redis.call('zadd', KEYS[1], now + ARGV[2], ARGV[1])
  return redis.call('pexpire', KEYS[1], redis.call('pttl', KEYS[1]) + 10)`;

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const release = ({ key, token }) => redis.zrem(key, token);

  async function lease(script, lock, ttlMs) {
    const start = performance.now();
    if (!(await redis.eval(script, 1, lock.key, lock.token, ttlMs))) return null;
    if (performance.now() - start < ttlMs / 2) return lock;
    // A late answer counts as a failure. The member stays until its release or its expiry.
    return null;
  }

  return {
    acquire: (key, ttlMs) => lease(ACQUIRE, { key, token: randomUUID() }, ttlMs),
    extend: (lock, ttlMs) => lease(EXTEND, lock, ttlMs),
    release,
    close: () => redis.disconnect(),
  };
};
