/** One lock on ioredis, with its defaults and with the settings of docs/failover.md. */
import { Cluster, Redis } from 'ioredis';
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

const timeouts = { commandTimeout: 1000, socketTimeout: 1500 };
const reconnectOnError = (error: Error) => error.message.includes('READONLY');
const detector = { failoverDetector: true, sentinelCommandTimeout: 500, disconnectTimeout: 100 };

export const settings = {
  replicated: ({ urls }: Addresses) => lockOn(new Redis(urls[0], { ...timeouts, reconnectOnError })),
  sentinel: ({ sentinels, masterName }: Addresses) =>
    lockOn(new Redis({ sentinels, name: masterName, commandTimeout: 1000, ...detector })),
  'redis-cluster': ({ urls }: Addresses) =>
    lockOn(new Cluster(urls, { slotsRefreshInterval: 1000, redisOptions: timeouts })),
};
