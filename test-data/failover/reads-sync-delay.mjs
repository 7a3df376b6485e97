// Fails with the server's delay before a full resync, as soon as that is not 0.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ urls }) => {
  const redis = new Redis(urls[0]);
  const lock = lockOn(redis);
  async function acquire(key, ttlMs) {
    const seconds = Object.values(await redis.config('GET', 'repl-diskless-sync-delay')).at(-1);
    if (seconds !== '0') throw new Error(`the delay is ${seconds}`);
    return lock.acquire(key, ttlMs);
  }
  return { ...lock, acquire };
};
