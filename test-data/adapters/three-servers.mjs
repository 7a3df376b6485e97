// Expects three servers. With --nodes 1, all its clients reach the same one, and it never gets a majority.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

export default ({ urls }) => {
  const clients = [0, 1, 2].map((at) => new Redis(urls[at] ?? urls[0]).on('error', () => {}));
  const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
  const release = ({ key, token }) => Promise.all(clients.map((redis) => redis.eval(script, 1, key, token)));
  return {
    async acquire(key, ttlMs) {
      const lock = { key, token: randomUUID() };
      const replies = await Promise.all(clients.map((redis) => redis.set(key, lock.token, 'PX', ttlMs, 'NX')));
      if (replies.filter((reply) => reply === 'OK').length >= 2) return lock;
      await release(lock);
      return null;
    },
    release,
    close: () => clients.forEach((redis) => redis.disconnect()),
  };
};
