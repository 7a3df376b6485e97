// Correct: the lease is never extended. A watcher only reads the key while the job runs, and aborts the signal of the job if the key is not its own any more, or shortly before the lease ends.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
const UNLOCK = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  const start = performance.now();
  if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) throw new Error('busy');
  const lost = new AbortController();
  const used = performance.now() - start;
  const alarm = setTimeout(() => lost.abort(new Error('the lease ends')), Math.max(0, ttlMs * 0.9 - used));
  const watcher = setInterval(async () => {
    const owner = await redis.get(key).catch(() => token); // without an answer, the alarm decides
    if (owner !== token) lost.abort(new Error('lock lost'));
  }, ttlMs / 5);
  try {
    if (used > ttlMs / 2) throw new Error('lock came too late');
    return await job(lost.signal);
  } finally {
    clearTimeout(alarm);
    clearInterval(watcher);
    await redis.eval(UNLOCK, 1, key, token).catch(() => {});
  }
}

export default { withLock, close: () => redis.disconnect() };
