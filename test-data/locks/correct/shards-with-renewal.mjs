// Correct: it connects to a key's shard on first use, and renews the lease there while the job runs.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const ifMine = (command) => `return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${command}) or 0`;
const urls = process.env.REDIS_URLS.split(',');
const clients = new Map();

function shardOf(key) {
  const url = urls[Buffer.from(key).reduce((sum, byte) => sum + byte, 0) % urls.length];
  if (!clients.has(url)) clients.set(url, new Redis(url, { db: 2, commandTimeout: 300 }).on('error', () => {}));
  return clients.get(url);
}

export async function withLock(key, ttlMs, job) {
  const [shard, token] = [shardOf(key), randomUUID()];
  for (let tries = 1; (await shard.set(key, token, 'PX', ttlMs, 'NX')) !== 'OK'; tries += 1) {
    if (tries === 100) throw new Error(`${key} is busy`);
    await sleep(20 + 20 * Math.random());
  }
  const renew = () => shard.eval(ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, ttlMs).catch(() => {});
  const timer = setInterval(renew, ttlMs / 3);
  try {
    return await job();
  } finally {
    clearInterval(timer);
    await shard.eval(ifMine("'del', KEYS[1]"), 1, key, token).catch(() => {});
  }
}

export const close = () => clients.forEach((client) => client.disconnect());
