// Run it with: lockbench --strategy ./our-lock.mjs
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

// lockbench calls this function in every worker, and uses the returned lock for many clients at once.
export default ({ urls }) => {
  // On a Redis Cluster: new Redis.Cluster(urls). Without a timeout, a call hangs if Redis is unresponsive.
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  return {
    // Return a handle for release(), or null if another client holds the lock. lockbench then retries.
    async acquire(key, ttlMs) {
      const token = randomUUID();
      const reply = await redis.set(key, token, 'PX', ttlMs, 'NX');
      return reply === 'OK' ? { key, token } : null;
    },
    // Delete the key only if it is still yours.
    async release({ key, token }) {
      const script = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
      await redis.eval(script, 1, key, token);
    },
    close: () => redis.quit(),
  };
};

// If your library runs a job under the lock, return this instead of acquire and release:
//   withLock: (key, ttlMs, job) => library.using([key], ttlMs, job),
