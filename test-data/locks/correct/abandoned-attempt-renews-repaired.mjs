// Correct: the caller gives up if Redis answers slowly, and releases the lock if the abandoned attempt still gets it.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 3000, socketTimeout: 5000 }).on('error', () => {});
  const ifMine = (call, key, ...args) =>
    redis.eval(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`, 1, key, ...args).catch(() => 'unknown');

  async function tryLock(key, ttlMs) {
    const token = randomUUID();
    const lost = new AbortController();
    let confirmedAt = performance.now();
    if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) return null;
    const watchdog = setInterval(async () => {
      const now = performance.now();
      if (now - confirmedAt > ttlMs * 0.75) lost.abort(new Error('lease not confirmed'));
      const answer = await ifMine("'pexpire', KEYS[1], ARGV[2]", key, token, ttlMs);
      if (answer === 1) confirmedAt = Math.max(confirmedAt, now);
      if (answer === 0) lost.abort(new Error('lock lost'));
    }, ttlMs / 6);
    return { signal: lost.signal, unlock: () => (clearInterval(watchdog), ifMine("'del', KEYS[1]", key, token)) };
  }

  return {
    async withLock(key, ttlMs, job) {
      const start = performance.now();
      const attempt = tryLock(key, ttlMs);
      const lock = await Promise.race([attempt, sleep(Math.min(250, ttlMs / 4))]);
      if (!lock) attempt.then((late) => late?.unlock()).catch(() => {});
      if (!lock) throw new Error('could not get the lock in time');
      try {
        if (performance.now() - start > ttlMs / 2) throw new Error('lock came too late');
        return await job(lock.signal);
      } finally {
        await lock.unlock();
      }
    },
    close: () => redis.disconnect(),
  };
};
