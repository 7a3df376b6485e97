// Correct: a fair lock. Whoever is first in a sorted set has it. Each place has a deadline by the server's clock, which a waiter pushes on by asking, so dead waiters and dead holders drop out after one TTL.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const ASK = `
  local time = redis.call('time')
  local now = time[1] * 1000 + math.floor(time[2] / 1000)
  for _, gone in ipairs(redis.call('zrangebyscore', KEYS[2], '-inf', now - 1)) do
    redis.call('zrem', KEYS[1], gone)
    redis.call('zrem', KEYS[2], gone)
  end
  local last = redis.call('zrange', KEYS[1], -1, -1, 'WITHSCORES')
  redis.call('zadd', KEYS[1], 'NX', (last[2] or 0) + 1, ARGV[1])
  redis.call('zadd', KEYS[2], now + ARGV[2], ARGV[1])
  return redis.call('zrank', KEYS[1], ARGV[1])`;
const LEAVE = "redis.call('zrem', KEYS[2], ARGV[1]) return redis.call('zrem', KEYS[1], ARGV[1])";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const release = async ({ keys, ticket }) => (await redis.eval(LEAVE, 2, ...keys, ticket)) === 1;
  return {
    async acquire(name, ttlMs) {
      const place = { keys: [`{${name}}:queue`, `{${name}}:deadlines`], ticket: randomUUID() };
      try {
        for (const end = performance.now() + 10_000; performance.now() < end; ) {
          const [start, expiresAt] = [performance.now(), Date.now() + ttlMs];
          const ahead = await redis.eval(ASK, 2, ...place.keys, place.ticket, ttlMs);
          if (ahead === 0 && performance.now() - start < ttlMs / 2) return { ...place, expiresAt };
          await sleep(Math.min(10 * ahead, 50, ttlMs / 4));
        }
      } catch (error) {
        await release(place).catch(() => {});
        throw error;
      }
      await release(place);
      return null;
    },
    release,
    close: () => redis.disconnect(),
  };
};
