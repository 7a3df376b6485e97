// Wrong: the lease is 30 s (the default of Redisson), and one failed renewal ends the renewals without a word.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const LEASE = 30_000;
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 }).on('error', () => {});
  const ifMine = (command, key, token) =>
    redis.eval(`return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${command})`, 1, key, token);
  return {
    async withLock(key, ttlMs, job) {
      const token = randomUUID();
      while (!(await redis.set(key, token, 'PX', LEASE, 'NX'))) await sleep(50);
      const timer = setInterval(
        () => ifMine(`'pexpire', KEYS[1], ${LEASE}`, key, token).catch(() => clearInterval(timer)),
        LEASE / 3,
      );
      try {
        return await job();
      } finally {
        clearInterval(timer);
        await ifMine("'del', KEYS[1]", key, token);
      }
    },
  };
};
