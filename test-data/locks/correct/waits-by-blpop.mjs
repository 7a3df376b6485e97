// Correct: waiters block in BLPOP on a connection of their own, for 0.3 s at most. The element that a release pushes is only a hint to try again, never the lock itself.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
const spare = [];
const UNLOCK = `
  if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
  redis.call('del', KEYS[1], KEYS[2])
  redis.call('rpush', KEYS[2], 'go')
  return redis.call('pexpire', KEYS[2], 1000)`;

async function waitForHint(list) {
  const blocking = spare.pop() ?? redis.duplicate({ commandTimeout: 1500 }).on('error', () => {});
  try {
    await blocking.blpop(list, 0.3);
    spare.push(blocking);
  } catch {
    blocking.disconnect();
  }
}

async function withLock(name, ttlMs, job) {
  const [key, list] = [`lock:${name}`, `lock-hint:${name}`];
  for (const end = performance.now() + 10_000; performance.now() < end; await waitForHint(list)) {
    const token = randomUUID();
    const start = performance.now();
    if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) continue;
    try {
      if (performance.now() - start < ttlMs / 2) return await job();
    } finally {
      await redis.eval(UNLOCK, 2, key, list, token).catch(() => {});
    }
  }
  throw new Error(`timed out waiting for ${name}`);
}

export default { withLock, close: () => [redis, ...spare].forEach((client) => client.disconnect()) };
