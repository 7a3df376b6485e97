// Correct: as in a serverless function, each call opens a connection of its own and closes it again. No connection is open while the job runs. A release is tried twice.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

async function connected(use) {
  const options = { connectTimeout: 1000, commandTimeout: 1000, retryStrategy: null, enableReadyCheck: false };
  const redis = new Redis(process.env.REDIS_URL, options).on('error', () => {});
  try {
    return await use(redis);
  } finally {
    redis.disconnect();
  }
}

async function release({ key, token }) {
  const unlock = () => connected((redis) => redis.eval(UNLOCK, 1, key, token));
  return (await unlock().catch(unlock)) === 1;
}

async function acquire(key, ttlMs) {
  const lock = { key, token: randomUUID() };
  const start = performance.now();
  const answer = await connected((redis) => redis.set(key, lock.token, 'PX', ttlMs, 'NX')).catch((error) => error);
  if (answer === 'OK' && performance.now() - start < ttlMs * 0.9) return lock;
  if (answer !== null) await release(lock).catch(() => {});
  if (answer instanceof Error) throw answer;
  return null;
}

export default { acquire, release };
