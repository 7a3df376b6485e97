/** One lock on node-redis, with its defaults. */
import { createClient, createCluster, createSentinel } from 'redis';
import { lockWith, type Addresses } from './lock.js';

interface Client {
  on(event: 'error', listener: () => void): unknown;
  connect(): Promise<unknown>;
  set(key: string, value: string, options: { PX: number; NX: true }): Promise<unknown>;
  eval(script: string, options: { keys: string[]; arguments: string[] }): Promise<unknown>;
  destroy(): unknown;
}

const ignore = () => {};

async function lockOn(redis: Client) {
  redis.on('error', ignore);
  await redis.connect();
  return lockWith({
    setIfFree: (key, token, ttlMs) => redis.set(key, token, { PX: ttlMs, NX: true }),
    run: (script, key, token) => redis.eval(script, { keys: [key], arguments: [token] }),
    close: () => redis.destroy(),
  });
}

export const defaults = {
  replicated: ({ urls }: Addresses) => lockOn(createClient({ url: urls[0] })),
  sentinel: ({ sentinels, masterName }: Addresses) =>
    lockOn(createSentinel({ name: masterName, sentinelRootNodes: sentinels })),
  'redis-cluster': ({ urls }: Addresses) => lockOn(createCluster({ rootNodes: urls.map((url) => ({ url })) })),
};
