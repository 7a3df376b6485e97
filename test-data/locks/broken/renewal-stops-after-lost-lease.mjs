// Wrong: after one lost lease, this process never renews that key again, because the dead entry stays in its map.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
const DROP = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const MORE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2]) or 0";
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const entries = new Map();

function add(key, token, ttlMs) {
  if (entries.has(key)) return void entries.get(key).tokens.add(token);
  const entry = { tokens: new Set([token]) };
  entries.set(key, entry);
  const tick = async () => {
    const [first] = entry.tokens;
    const ok = await redis.eval(MORE, 1, key, first, ttlMs).catch(() => 1);
    if (entries.get(key) !== entry) return;
    if (ok) entry.timer = setTimeout(tick, ttlMs / 3);
  };
  entry.timer = setTimeout(tick, ttlMs / 3);
}

function remove(key, token) {
  const entry = entries.get(key);
  entry?.tokens.delete(token);
  if (entry?.tokens.size) return true;
  clearTimeout(entry?.timer);
  entries.delete(key);
}

export async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  const end = Date.now() + 10_000;
  while (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) {
    if (Date.now() > end) throw new Error('busy');
    await sleep(10 + Math.random() * 20);
  }
  add(key, token, ttlMs);
  try {
    return await job();
  } finally {
    if ((await redis.get(key).catch(() => token)) === token) {
      remove(key, token);
      await redis.eval(DROP, 1, key, token);
    }
  }
}
