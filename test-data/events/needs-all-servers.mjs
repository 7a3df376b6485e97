// Three servers, but the error of one fails the whole attempt.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
const FREE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
const servers = process.env.REDIS_URL.split(',').map((url) =>
  new Redis(url, { commandTimeout: 200 }).on('error', () => {}),
);
export default {
  async withLock(key, ttlMs, job) {
    const token = randomUUID();
    const end = performance.now() + ttlMs * 0.98;
    try {
      const votes = await Promise.all(servers.map((s) => s.set(key, token, 'PX', ttlMs, 'NX')));
      if (votes.filter(Boolean).length <= servers.length / 2 || performance.now() > end) throw new Error('busy');
      return await job();
    } finally {
      await Promise.allSettled(servers.map((s) => s.eval(FREE, 1, key, token)));
    }
  },
};
