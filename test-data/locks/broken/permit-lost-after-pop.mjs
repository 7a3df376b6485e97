// Wrong: the lock is one permit in a list. Taking the permit and recording its holder are two commands, so a client that dies between them loses the permit for ever. After https://github.com/dv/redis-semaphore/issues/64
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

// Creates the permit on first use, and takes it back from a holder whose lease has ended.
const PREPARE = `if redis.call('setnx', KEYS[3], 1) == 1 or (redis.call('exists', KEYS[4]) == 0 and redis.call('del', KEYS[2]) == 1) then
  redis.call('rpush', KEYS[1], 'permit') end`;
const RECORD = "redis.call('set', KEYS[2], ARGV[1]) redis.call('set', KEYS[4], 1, 'PX', ARGV[2]) return 1";
const RELEASE = `if redis.call('get', KEYS[2]) ~= ARGV[1] then return 0 end
  redis.call('del', KEYS[2], KEYS[4]) return redis.call('rpush', KEYS[1], 'permit')`;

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
const run = (script, key, ...args) => send('EVAL', script, 4, `${key}:free`, `${key}:holder`, `${key}:created`, `${key}:lease`, ...args);
const release = ({ key, token }) => run(RELEASE, key, token);

async function acquire(key, ttlMs) {
  const lock = { key, token: randomUUID() };
  const start = performance.now();
  await run(PREPARE, key);
  if (!(await send('LPOP', `${key}:free`))) return null;
  await run(RECORD, key, lock.token, ttlMs);
  if (performance.now() - start < ttlMs / 2) return lock;
  await release(lock);
  return null;
}

export default { acquire, release, close: () => redis.destroy() };
