import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 5000 });
redis.on('error', () => {});
const UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const RENEW =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";

async function withLock(name, ttlMs, job) {
  const token = randomUUID();
  const asked = Date.now();
  if (!(await redis.set(name, token, 'PX', ttlMs, 'NX'))) throw new Error(`${name} is busy`);
  const lost = new AbortController();
  const watch = (since) => setTimeout(() => lost.abort(), since + ttlMs * 0.9 - Date.now());
  let alarm = watch(asked);
  const renew = async () => {
    try {
      const sent = Date.now();
      if (!(await redis.eval(RENEW, 1, name, token, ttlMs))) return lost.abort();
      clearTimeout(alarm);
      alarm = watch(sent);
    } catch (error) {
      console.warn('renewal failed:', error.message);
    }
  };
  const timer = setInterval(() => void renew(), ttlMs / 3);
  try {
    if (Date.now() > asked + ttlMs * 0.9) throw new Error('the lock came too late');
    return await job(lost.signal);
  } finally {
    clearInterval(timer);
    clearTimeout(alarm);
    await redis.eval(UNLOCK, 1, name, token);
  }
}

export default { withLock };
