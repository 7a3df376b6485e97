// Wrong: extend takes the lock again if the key has expired. A holder that was paused is told that it still has the lock, although another client has held it in between. After https://github.com/swarthy/redis-semaphore/issues/175
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const EXTEND = `
  local owner = redis.call('get', KEYS[1])
  if owner and owner ~= ARGV[1] then return false end
  return redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])`;
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

function connect() {
  const client = createClient({ url: process.env.REDIS_URL, commandOptions: { timeout: 500, rejectInFlight: true } }).on('error', () => {});
  client.connect().catch(() => {});
  return client;
}
let redis = connect();

// Replaces the client after an error, because its connection may be dead.
function send(...args) {
  const client = redis;
  return client.sendCommand(args.map(String)).catch((error) => {
    if (client.isOpen) (client.destroy(), (redis = connect()));
    throw error;
  });
}

// Returns true if Redis confirms the command within half of the TTL.
async function isConfirmed(ttlMs, ...command) {
  const start = performance.now();
  return (await send(...command)) === 'OK' && performance.now() - start < ttlMs / 2;
}

export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    return (await isConfirmed(ttlMs, 'SET', key, token, 'PX', ttlMs, 'NX')) && { key, token };
  },
  extend: async (lock, ttlMs) => (await isConfirmed(ttlMs, 'EVAL', EXTEND, 1, lock.key, lock.token, ttlMs)) && lock,
  release: ({ key, token }) => send('EVAL', RELEASE, 1, key, token),
  close: () => redis.destroy(),
};
