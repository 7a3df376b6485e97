import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeEach } from 'vitest';
import { privateServers } from '../../servers/private.testing.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

/** Deletes keys while it loads. They exist only on the user's server, so the simulated clock shows nothing. */
const clearingLock = `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
  for (const key of (await redis.keys('lock:*')).sort()) await redis.del(key);
  export async function acquire(key, ttlMs) {
    const token = crypto.randomUUID();
    return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
  }
  export const release = ({ key, token }) =>
    redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);`;

export const short = ['--stories', '0', '--keys', '1', '--duration', '200ms', '--warmup', '0', '--workers', '1'];

export const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;

/** Starts the user's own Redis, which has the key `lock:payout` before each test, and writes the lock that deletes it. */
export async function setUpOwnRedis() {
  const own = await privateServers('redis', topology);
  const { endpoints, controls } = own.servers;
  const [admin] = controls;
  const room = makeTempFolder();
  afterAll(async () => {
    await own.close();
    removeTempFolders();
  });
  beforeEach(() => admin.call('SET', 'lock:payout', '1'));
  const file = join(room, 'clears.mjs');
  writeFileSync(file, clearingLock);
  const onOwnRedis = ['--env', 'REDIS_URL', '--redis', `127.0.0.1:${endpoints[0].port}`];
  return { admin, endpoints, room, file, onOwnRedis };
}
