// Wrong: the release counts the shards from 1 and the acquire from 0, so the release misses the lock.
import { createHash, randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const shards = process.env.REDIS_URLS.split(',').map((url) => new Redis(url, { commandTimeout: 300 }).on('error', () => {}));
const hashOf = (text) => createHash('sha1').update(text).digest().readUInt32BE(0);
const shardOf = (key, first = 0) => shards[(hashOf(key) + first) % shards.length];

export async function acquire(key, ttlMs) {
  const token = randomUUID();
  const shard = shardOf(key);
  return (await shard.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' ? { key, token } : null;
}

export const release = ({ key, token }) => shardOf(key, 1).eval(onlyMine, 1, key, token);
export const close = () => shards.forEach((shard) => shard.disconnect());
