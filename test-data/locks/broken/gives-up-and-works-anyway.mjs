// Wrong: after 5 s of waiting, the job runs without the lock (the catch looks for a message that is never thrown).
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
async function take(key, token, ttlMs) {
  let isLate = false;
  const poll = async () => {
    while (!isLate && !(await redis.set(key, token, 'PX', ttlMs, 'NX').catch(() => null))) await sleep(25);
  };
  await Promise.race([poll(), sleep(5000).then(() => (isLate = true))]);
  if (isLate) throw new Error('waited too long');
}
export default {
  async withLock(key, ttlMs, job) {
    const token = randomUUID();
    await take(key, token, ttlMs).catch((error) => {
      if (error.message === 'timeout') throw error;
    });
    try {
      return await job();
    } finally {
      await redis.eval("return redis.call('get',KEYS[1])==ARGV[1] and redis.call('del',KEYS[1])", 1, key, token);
    }
  },
};
