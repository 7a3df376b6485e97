// Correct: the local mutex is freed in a finally block of its own, also if the release in Redis throws an error.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
const lastInQueue = new Map();

// Waits for the earlier callers of this process, and returns a function that lets the next one continue.
async function lockLocally(key) {
  const previous = lastInQueue.get(key);
  let unlock;
  const mine = new Promise((resolve) => (unlock = resolve));
  lastInQueue.set(key, mine);
  await previous;
  return () => (lastInQueue.get(key) === mine && lastInQueue.delete(key), unlock());
}

async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  const unlockLocally = await lockLocally(key);
  const start = performance.now();
  let isHeld = false;
  try {
    isHeld = (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK';
    if (!isHeld) throw new Error('the lock is busy');
    if (performance.now() - start > ttlMs / 2) throw new Error('the lock came too late');
    return await job();
  } finally {
    try {
      if (isHeld && !(await redis.eval(RELEASE, 1, key, token))) throw new Error('the lease ended before the release');
    } finally {
      unlockLocally();
    }
  }
}

export default { withLock, close: () => redis.disconnect() };
