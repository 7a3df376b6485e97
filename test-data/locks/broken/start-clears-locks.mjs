// Wrong: a process that starts deletes all lock keys as leftovers of a crash, also those that other processes hold right now. After https://github.com/JSONbored/loopover/issues/9468
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
const UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

async function removeLeftovers() {
  for await (const keys of redis.scanStream({ match: 'job-lock:*', count: 500 })) {
    for (const key of keys) await redis.del(key);
  }
}
const started = removeLeftovers().catch(() => {});

async function withLock(name, ttlMs, job) {
  await started;
  const key = `job-lock:${name}`;
  const token = randomUUID();
  const start = performance.now();
  if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) throw new Error(`${name} is already running`);
  try {
    if (performance.now() - start > ttlMs / 2) throw new Error('lock came too late');
    return await job();
  } finally {
    await redis.eval(UNLOCK, 1, key, token).catch(() => {});
  }
}

export default { withLock, close: () => redis.disconnect() };
