// Correct: the lock takes its TTL in whole seconds, and an error counts as a refusal.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
async function run(name, { seconds }, job) {
  const mine = randomUUID();
  if (!(await redis.set(name, mine, 'EX', seconds, 'NX').catch(() => null))) return null; // an error counts as "not mine"
  try {
    return await job();
  } finally {
    await redis.eval("return redis.call('get',KEYS[1])==ARGV[1] and redis.call('del',KEYS[1])", 1, name, mine).catch(() => {});
  }
}
export default { withLock: (key, ttlMs, job) => run(key, { seconds: ttlMs / 1000 }, job) };
