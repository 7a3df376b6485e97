// Wrong: the fencing token is a random number. It differs for each holder but does not grow, so a storage refuses new holders and accepts old ones. After https://github.com/constructorfabric/gears-rust/pull/4863
import { randomInt, randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const redis = createClient({ url: process.env.REDIS_URL, commandOptions: { timeout: 1000, rejectInFlight: true } });
await redis.on('error', () => {}).connect();

const DROP = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

async function takeLease(key, owner, ttlMs) {
  const taken = await redis.set(key, owner, { condition: 'NX', expiration: { type: 'PX', value: ttlMs } });
  return taken && randomInt(1, 2 ** 47);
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
