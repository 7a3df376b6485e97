// Correct: a waiter of the same process inherits the lease, and renews it before its job
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const del = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0";
const ext = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],ARGV[2]) end return 0";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  redis.on('error', () => {});
  const queues = new Map();

  async function take(key, ttlMs) {
    const inherited = queues.has(key) && (await new Promise((resolve) => queues.get(key).push(resolve)));
    if (inherited && (await redis.eval(ext, 1, key, inherited.token, ttlMs).catch(() => 0)) === 1) return inherited;
    if (inherited) {
      if (queues.get(key) === inherited.queue) queues.delete(key);
      for (const resolve of inherited.queue.splice(0)) resolve(null);
    }
    const lease = { token: randomUUID(), queue: [] };
    if ((await redis.set(key, lease.token, 'PX', ttlMs, 'NX')) !== 'OK') throw new Error('busy');
    queues.set(key, lease.queue);
    return lease;
  }

  async function giveBack(key, lease) {
    if (lease.queue.length > 0) return lease.queue.shift()(lease);
    if (queues.get(key) === lease.queue) queues.delete(key);
    await redis.eval(del, 1, key, lease.token);
  }

  return {
    async withLock(key, ttlMs, job) {
      const lease = await take(key, ttlMs);
      const timer = setInterval(() => redis.eval(ext, 1, key, lease.token, ttlMs).catch(() => {}), ttlMs / 3);
      try {
        return await job();
      } finally {
        clearInterval(timer);
        await giveBack(key, lease);
      }
    },
    close: () => redis.quit(),
  };
};
