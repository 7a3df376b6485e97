/** One lock on ioredis, with its defaults. */
import { Cluster, Redis } from 'ioredis';
import { lockWith, type Addresses } from './lock.js';

export function lockOn(redis: Redis | Cluster) {
  redis.on('error', () => {});
  return lockWith({
    setIfFree: (key, token, ttlMs) => redis.set(key, token, 'PX', ttlMs, 'NX'),
    run: (script, key, token) => redis.eval(script, 1, key, token),
    close: () => redis.disconnect(),
  });
}

export const defaults = {
  replicated: ({ urls }: Addresses) => lockOn(new Redis(urls[0])),
  sentinel: ({ sentinels, masterName }: Addresses) => lockOn(new Redis({ sentinels, name: masterName })),
  'redis-cluster': ({ urls }: Addresses) => lockOn(new Cluster(urls)),
};
