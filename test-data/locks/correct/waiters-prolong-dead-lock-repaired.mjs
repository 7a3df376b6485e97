// Correct: SETNX and PEXPIRE in one script, and only the attempt that has taken the lock sets the expiry.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});

const TAKE = `
  local taken = redis.call('setnx', KEYS[1], ARGV[1])
  if taken == 1 then redis.call('pexpire', KEYS[1], ARGV[2]) end
  return taken`;
const FREE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

async function acquire(name, ttlMs) {
  const lock = { key: `mutex:${name}`, token: randomUUID() };
  const start = performance.now();
  if ((await redis.eval(TAKE, 1, lock.key, lock.token, ttlMs)) !== 1) return null;
  if (performance.now() - start < ttlMs / 2) return lock;
  await release(lock);
  return null;
}

const release = async ({ key, token }) => (await redis.eval(FREE, 1, key, token)) === 1;

export default { acquire, release, close: () => redis.disconnect() };
