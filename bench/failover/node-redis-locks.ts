/** One lock on node-redis, with its defaults and with the settings of docs/failover.md. */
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

/** Replaces the client after READONLY, or if a command has no answer. */
function lockOnReplacedClient(url: string) {
  const open = () => {
    const client = createClient({ url }).on('error', ignore);
    client.connect().catch(ignore);
    return client;
  };
  let redis = open();
  async function send(words: string[]) {
    const used = redis;
    const replace = () => {
      if (redis !== used) return;
      redis = open();
      used.destroy();
    };
    const timer = setTimeout(replace, 1500);
    try {
      return await used.sendCommand(words);
    } catch (error) {
      if (String(error).includes('READONLY')) replace();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
  return lockWith({
    setIfFree: (key, token, ttlMs) => send(['SET', key, token, 'PX', String(ttlMs), 'NX']),
    run: (script, key, token) => send(['EVAL', script, '1', key, token]),
    close: () => redis.destroy(),
  });
}

export const defaults = {
  replicated: ({ urls }: Addresses) => lockOn(createClient({ url: urls[0] })),
  sentinel: ({ sentinels, masterName }: Addresses) =>
    lockOn(createSentinel({ name: masterName, sentinelRootNodes: sentinels })),
  'redis-cluster': ({ urls }: Addresses) => lockOn(createCluster({ rootNodes: urls.map((url) => ({ url })) })),
};

const sentinelClientOptions = { pingInterval: 500, socket: { socketTimeout: 1500 } };

export const settings = {
  replicated: ({ urls }: Addresses) => lockOnReplacedClient(urls[0]),
  sentinel: ({ sentinels, masterName }: Addresses) =>
    lockOn(createSentinel({ name: masterName, sentinelRootNodes: sentinels, sentinelClientOptions })),
};
