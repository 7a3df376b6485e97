// Wrong: the release watches the key but deletes it outside of MULTI, so WATCH has no effect. If the lease ends between GET and DEL, it frees the lock of the next holder. After https://github.com/redis/redis-py/pull/1031
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const commandOptions = { timeout: 1000, rejectInFlight: true };
const redis = createClient({ url: process.env.REDIS_URL, disableOfflineQueue: true, commandOptions });
await redis.on('error', () => {}).connect();

async function deleteIfMine({ key, token }) {
  try {
    await redis.watch(key);
    if ((await redis.get(key)) !== token) return false;
    return (await redis.del(key)) === 1;
  } finally {
    await redis.unwatch().catch(() => {});
  }
}

let previous = Promise.resolve(); // WATCH belongs to the connection, so releases take turns
function release(lock) {
  const result = previous.then(() => deleteIfMine(lock));
  previous = result.catch(() => {});
  return result;
}

async function acquire(key, ttlMs) {
  const lock = { key, token: randomUUID() };
  const start = performance.now();
  if (!(await redis.set(key, lock.token, { condition: 'NX', expiration: { type: 'PX', value: ttlMs } }))) return null;
  if (performance.now() - start < ttlMs / 2) return lock;
  await release(lock);
  return null;
}

export default { acquire, release, close: () => redis.destroy() };
