// Wrong: the app saves its record under the key of the lock, so the release throws and the key stays (node-redlock 131).
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export async function withLock(name, ttlMs, job) {
  const token = randomUUID();
  if ((await redis.set(name, token, 'PX', ttlMs, 'NX')) !== 'OK') throw new Error('busy');
  await redis.set(name, JSON.stringify({ state: 'saved' }));
  const unlock = async () => {
    if ((await redis.eval(release, 1, name, token)) === 0) throw new Error('this lock is not held');
  };
  return job().finally(unlock);
}
