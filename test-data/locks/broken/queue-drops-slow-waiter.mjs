// Wrong: a fair lock with a queue. A waiter that has not asked for 300 ms goes to the end of the queue. If all waiters are that slow, another one is always ahead, and nobody gets the free lock.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
import { setTimeout as sleep } from 'node:timers/promises';

const take = `local time = redis.call('time')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
for _, gone in ipairs(redis.call('zrangebyscore', KEYS[3], 0, now)) do redis.call('lrem', KEYS[2], 0, gone) end
redis.call('zremrangebyscore', KEYS[3], 0, now)
if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end
if not redis.call('lpos', KEYS[2], ARGV[1]) then redis.call('rpush', KEYS[2], ARGV[1]) end
redis.call('zadd', KEYS[3], now + 300, ARGV[1])
redis.call('pexpire', KEYS[2], 1000)
redis.call('pexpire', KEYS[3], 1000)
if redis.call('lindex', KEYS[2], 0) ~= ARGV[1] or not redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX') then return 0 end
redis.call('lpop', KEYS[2])
redis.call('zrem', KEYS[3], ARGV[1])
return 1`;
const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  redis.on('error', () => {});
  return {
    async withLock(key, ttlMs, job) {
      const token = randomUUID();
      const ask = () => redis.eval(take, 3, key, `${key}:queue`, `${key}:alive`, token, ttlMs).catch(() => 0);
      while (!(await ask())) await sleep(20);
      try {
        await job();
      } finally {
        await redis.eval(free, 1, key, token);
      }
    },
    close: () => redis.quit(),
  };
};
