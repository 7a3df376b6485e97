// Releases the lock with a Lua script that never ends.
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0]);
  return {
    acquire: async (key, ttlMs) => (await redis.set(key, 'taken', 'PX', ttlMs, 'NX')) && key,
    release: (key) => redis.eval("while redis.call('get', KEYS[1]) do end", 1, key),
    close: () => redis.disconnect(),
  };
};
