// Wrong: the lock is one permit in a list. A holder that ends late returns its permit although it was already taken back, and from then on two jobs run at once. After https://github.com/dv/redis-semaphore/pull/54
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const TAKE = `
  local time = redis.call('time')
  local now = time[1] * 1000 + math.floor(time[2] / 1000)
  if redis.call('exists', KEYS[1], KEYS[2]) == 0 then redis.call('rpush', KEYS[1], 'permit') end
  for _ = 1, redis.call('zremrangebyscore', KEYS[2], '-inf', now - 1) do redis.call('rpush', KEYS[1], 'permit') end
  if redis.call('zscore', KEYS[2], ARGV[1]) then return 1 end
  if not redis.call('lpop', KEYS[1]) then return 0 end
  redis.call('zadd', KEYS[2], now + ARGV[2], ARGV[1])
  return 1`;
const RETURN = `
  redis.call('zrem', KEYS[2], ARGV[1])
  return redis.call('rpush', KEYS[1], 'permit')`;

export default ({ urls }) => {
  const redis = createClient({ url: urls[0], commandOptions: { timeout: 1000, rejectInFlight: true } });
  redis.on('error', () => {}).connect().catch(() => {});
  return {
    async withLock(name, ttlMs, job) {
      const keys = [`${name}:free`, `${name}:holders`];
      const me = randomUUID();
      const start = performance.now();
      if (!(await redis.eval(TAKE, { keys, arguments: [me, String(ttlMs)] }))) throw new Error('no permit');
      try {
        if (performance.now() - start > ttlMs / 2) throw new Error('permit came too late');
        return await job();
      } finally {
        await redis.eval(RETURN, { keys, arguments: [me] }).catch(() => {});
      }
    },
    close: () => redis.destroy(),
  };
};
