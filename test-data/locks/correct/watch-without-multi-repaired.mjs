// Correct: the release is WATCH, GET and a DEL inside MULTI, one at a time on the connection. node-redis refuses EXEC if it has reconnected since WATCH.
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const commandOptions = { timeout: 1000, rejectInFlight: true };
const redis = createClient({ url: process.env.REDIS_URL, disableOfflineQueue: true, commandOptions });
await redis.on('error', () => {}).connect();

async function deleteIfMine({ key, token }) {
  try {
    await redis.watch(key);
    if ((await redis.get(key)) !== token) return false;
    return (await redis.multi().del(key).exec())[0] === 1;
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
