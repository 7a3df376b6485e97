import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 5000 });
redis.on('error', () => {});
const UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const RENEW =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";

async function withLock(name, ttlMs, job) {
  const token = randomUUID();
  if (!(await redis.set(name, token, 'PX', ttlMs, 'NX'))) throw new Error(`${name} is busy`);
  const renew = async () => {
    try {
      if (!(await redis.eval(RENEW, 1, name, token, ttlMs))) throw new Error('the lock is no longer ours');
    } catch (error) {
      console.warn('renewal failed:', error.message);
    }
  };
  const timer = setInterval(() => void renew(), ttlMs / 3);
  try {
    return await job();
  } finally {
    clearInterval(timer);
    await redis.eval(UNLOCK, 1, name, token);
  }
}

export default { withLock };
