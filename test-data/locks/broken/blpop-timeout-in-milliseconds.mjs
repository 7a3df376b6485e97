// Wrong: a waiter passes the TTL in milliseconds to BLPOP, which expects seconds. If the holder dies, no signal comes, and the waiters sleep for 1000 TTLs although the lock is free. After https://github.com/coleifer/walrus/pull/60
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const RELEASE = `
  if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
  redis.call('del', KEYS[1], KEYS[2])
  redis.call('rpush', KEYS[2], 1)
  return redis.call('pexpire', KEYS[2], 1000)`;

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const waiters = new Set();

  async function tryLock(key, ttlMs) {
    const token = randomUUID();
    const start = performance.now();
    if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) return null;
    const elapsedMs = performance.now() - start;
    return elapsedMs < ttlMs / 2 ? { key, token, expiresAt: Math.floor(Date.now() + ttlMs - elapsedMs) } : null;
  }

  // BLPOP blocks its connection, so each waiter has its own.
  async function waitForRelease(key, timeout) {
    const waiter = new Redis(urls[0], { commandTimeout: timeout * 1000 + 1000 }).on('error', () => {});
    waiters.add(waiter);
    await waiter.blpop(`${key}:released`, timeout).finally(() => (waiters.delete(waiter), waiter.disconnect()));
  }

  return {
    async acquire(key, ttlMs) {
      const lock = await tryLock(key, ttlMs);
      if (lock) return lock;
      await waitForRelease(key, ttlMs);
      return tryLock(key, ttlMs);
    },
    release: ({ key, token }) => redis.eval(RELEASE, 2, key, `${key}:released`, token),
    close: () => [redis, ...waiters].forEach((client) => client.disconnect()),
  };
};
