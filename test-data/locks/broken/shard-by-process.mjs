// Wrong: each process picks a shard by its ID, so two processes lock the same key on different servers.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const shards = process.env.REDIS_URLS.split(',').map((url) => new Redis(url, { commandTimeout: 300 }).on('error', () => {}));
const shardOf = () => shards[process.pid % shards.length];

export async function acquire(key, ttlMs) {
  const token = randomUUID();
  const shard = shardOf();
  return (await shard.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' ? { key, token, shard } : null;
}

export const release = ({ key, token, shard }) => shard.eval(onlyMine, 1, key, token);
export const close = () => shards.forEach((shard) => shard.disconnect());
