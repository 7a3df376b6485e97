import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const connect = (url = process.env.REDIS_URL, commandTimeout = 5000) => new Redis(url, { commandTimeout }).on('error', () => {});
const redis = connect();
const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
const free = `if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end  redis.call('incr', KEYS[1] .. ':fence') return redis.call('del', KEYS[1])`;

async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  while (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) await sleep(50 + 100 * Math.random());
  try {
    return await job();
  } finally {
    await redis.eval(free, 1, key, token);
  }
}
export default { withLock };
