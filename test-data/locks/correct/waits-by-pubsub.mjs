// Correct: waiters sleep until a release is published, the lease of the holder ends or 500 ms have passed, so a lost message only costs time. Each wake-up is a new attempt, for 5 s in all.
import { randomUUID } from 'node:crypto';
import { EventEmitter } from 'node:events';
import Redis from 'ioredis';

const TRY = "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 'mine' end return redis.call('pttl', KEYS[1])";
const UNLOCK = `
  if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
  redis.call('publish', 'locks:released', KEYS[1])
  return redis.call('del', KEYS[1])`;

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const released = new EventEmitter().setMaxListeners(0);
  const subscriber = new Redis(urls[0], { autoResubscribe: false }).on('error', () => {});
  subscriber.on('ready', () => subscriber.subscribe('locks:released').catch(() => {}));
  subscriber.on('message', (_channel, key) => released.emit(key));
  const release = async ({ key, token }) => (await redis.eval(UNLOCK, 1, key, token)) === 1;

  return {
    async acquire(name, ttlMs) {
      const key = `lock:${name}`;
      for (const end = performance.now() + 5000; performance.now() < end; ) {
        const lock = { key, token: randomUUID(), expiresAt: Date.now() + ttlMs };
        const start = performance.now();
        let wake, timer;
        const woken = new Promise((resolve) => released.on(key, (wake = resolve)));
        try {
          const answer = await redis.eval(TRY, 1, key, lock.token, ttlMs);
          if (answer === 'mine' && performance.now() - start < ttlMs / 2) return lock;
          if (answer === 'mine') await release(lock);
          else {
            timer = setTimeout(wake, Math.min(Math.max(answer, 1), 500));
            await woken;
          }
        } finally {
          clearTimeout(timer);
          released.off(key, wake);
        }
      }
      return null;
    },
    release,
    close: () => [redis, subscriber].forEach((client) => client.disconnect()),
  };
};
