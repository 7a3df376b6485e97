// Wrong: if the key's shard fails, it locks on the next one, where the other clients do not look.
import { createHash, randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const shards = process.env.REDIS_URLS.split(',').map((url) => new Redis(url, { commandTimeout: 300 }).on('error', () => {}));
const hashOf = (text) => createHash('sha1').update(text).digest().readUInt32BE(0);
const shardOf = (key, step) => shards[(hashOf(key) + step) % shards.length];

export async function acquire(key, ttlMs) {
  const token = randomUUID();
  const lockOn = async (shard) => ((await shard.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' ? { key, token, shard } : null);
  return lockOn(shardOf(key, 0)).catch(() => lockOn(shardOf(key, 1)));
}

export const release = ({ key, token, shard }) => shard.eval(onlyMine, 1, key, token);
export const close = () => shards.forEach((shard) => shard.disconnect());
