// Wrong on several servers: it rounds the majority down, so one of three votes is enough.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const urls = (process.env.REDIS_URLS ?? process.env.REDIS_URL).split(',');
const servers = urls.map((url) => new Redis(url, { commandTimeout: 200 }).on('error', () => {}));
const needed = Math.max(1, servers.length >> 1);
const script = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export const release = ({ key, token }) => Promise.allSettled(servers.map((one) => one.eval(script, 1, key, token)));

export async function acquire(key, ttlMs) {
  const lock = { key, token: randomUUID() };
  const replies = await Promise.allSettled(servers.map((one) => one.set(key, lock.token, 'PX', ttlMs, 'NX')));
  if (replies.filter(({ value }) => value === 'OK').length >= needed) return lock;
  await release(lock);
  return null;
}
