import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 });
redis.on('error', () => {});
setInterval(() => redis.ping().catch(() => {}), 1000).unref();
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const RENEW = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";
const take = async (key, token, ttlMs) => (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK';

async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  const deadline = Date.now() + 1000;
  while (!(await take(key, token, ttlMs))) {
    if (Date.now() > deadline) throw new Error('lock is busy');
    await sleep(20);
  }
  const timer = setInterval(() => redis.eval(RENEW, 1, key, token, ttlMs).catch(() => {}), ttlMs / 3);
  try {
    return await job();
  } finally {
    clearInterval(timer);
    await redis.eval(RELEASE, 1, key, token);
  }
}

export default { withLock };
