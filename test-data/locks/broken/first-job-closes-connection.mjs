// Wrong: jobs share a connection that the first one to finish closes, so the release of the next job throws.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
let shared = null;

export async function withLock(key, ttlMs, job) {
  const redis = (shared ??= new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {}));
  const token = randomUUID();
  if ((await redis.set(key, token, 'PX', ttlMs, 'NX')) !== 'OK') throw new Error('busy');
  try {
    return await job();
  } finally {
    await redis.eval(release, 1, key, token);
    shared = null;
    redis.disconnect();
  }
}
