/** One lock on ioredis, with its defaults and with the settings of docs/failover.md. */
import { Cluster, Redis } from 'ioredis';
import { advisedLock } from './advised-clients.js';
import { lockWith, type Addresses } from './lock.js';

function lockOn(redis: Redis | Cluster) {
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

export const settings = {
  replicated: advisedLock('ioredis', 'replicated'),
  sentinel: advisedLock('ioredis', 'sentinel'),
  'redis-cluster': advisedLock('ioredis', 'redis-cluster'),
};
