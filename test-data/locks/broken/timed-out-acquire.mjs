// Wrong: after a timeout of SET NX PX, it does not remove the key that the command may still have set.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const within = (ms, reply) =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('Redis timed out')), ms);
    reply.then(resolve, reject).finally(() => clearTimeout(timer));
  });
const release = ({ key, token }) => within(1000, redis.eval(script, 1, key, token)).catch(() => {});
async function acquire(key, ttlMs) {
  const lock = { key, token: randomUUID() };
  if (await within(20, redis.set(key, lock.token, 'PX', ttlMs, 'NX'))) return lock;
  await release(lock);
  return null;
}
export default { acquire, release, close: () => redis.disconnect() };
