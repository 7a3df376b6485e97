// Correct: no scripts and no NX. Acquire, extend and release are WATCH, GET and MULTI on a borrowed connection, which never reconnects and is thrown away after an error.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

export default ({ urls }) => {
  const idle = [];
  const open = () =>
    new Redis(urls[0], { commandTimeout: 1000, retryStrategy: null, autoResendUnfulfilledCommands: false }).on('error', () => {});

  async function changeIf(key, expected, change) {
    let redis = idle.pop();
    while (redis && redis.status !== 'ready') redis = idle.pop();
    redis ??= open();
    try {
      await redis.watch(key);
      let results = null;
      if ((await redis.get(key)) === expected) results = await change(redis.multi()).exec();
      else await redis.unwatch();
      idle.push(redis);
      return results !== null && results.every(([error, answer]) => !error && answer);
    } catch (error) {
      redis.disconnect();
      throw error;
    }
  }
  const release = ({ key, token }) => changeIf(key, token, (multi) => multi.del(key));

  return {
    async acquire(key, ttlMs) {
      const lock = { key, token: randomUUID() };
      const start = performance.now();
      if (!(await changeIf(key, null, (multi) => multi.psetex(key, ttlMs, lock.token)))) return null;
      if (performance.now() - start < ttlMs * 0.9) return lock;
      await release(lock);
      return null;
    },
    async extend(lock, ttlMs) {
      const start = performance.now();
      const extended = await changeIf(lock.key, lock.token, (multi) => multi.pexpire(lock.key, ttlMs));
      return extended && performance.now() - start < ttlMs && lock;
    },
    release,
    close: () => idle.splice(0).forEach((redis) => redis.disconnect()),
  };
};
