// Correct: the fencing token comes from a counter that never expires, in the script that takes the lock.
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const redis = createClient({ url: process.env.REDIS_URL, commandOptions: { timeout: 1000, rejectInFlight: true } });
await redis.on('error', () => {}).connect();

const DROP = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

async function takeLease(key, owner, ttlMs) {
  const script = "return redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) and redis.call('incr', KEYS[2])";
  return redis.eval(script, { keys: [key, `fence:${key}`], arguments: [owner, String(ttlMs)] });
}

const release = async ({ key, owner }) => (await redis.eval(DROP, { keys: [key], arguments: [owner] })) === 1;

async function acquire(name, ttlMs) {
  const [key, owner] = [`lease:${name}`, randomUUID()];
  const start = performance.now();
  const fence = await takeLease(key, owner, ttlMs);
  if (!fence) return null;
  if (performance.now() - start < ttlMs / 2) return { key, owner, fence };
  await release({ key, owner });
  return null;
}

export default { acquire, release, close: () => redis.destroy() };
