// Do not use this lock: its release can delete the lock of another client. See known-locks.md.
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  return {
    acquire: async (key, ttlMs) => (await redis.set(key, 'taken', 'PX', ttlMs, 'NX')) === 'OK' && { key },
    release: ({ key }) => redis.del(key),
    close: () => redis.quit(),
  };
};
