// The fixed example lock, with a counter that costs an extra round trip.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 });

const deleteIfOwner = `
  if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
  return 0`;

export async function withLock(name, ttlMs, job) {
  const token = randomUUID();
  if ((await redis.set(name, token, 'PX', ttlMs, 'NX')) === null) throw new Error(`${name} is taken`);
  try {
    await redis.incr('stats:acquires');
    return await job();
  } finally {
    await redis.eval(deleteIfOwner, 1, name, token);
  }
}
