// redis-semaphore, set up like the built-in locks `redis-semaphore` and `redis-semaphore-redlock` with `profile=pipelined`.
import { Redis } from 'ioredis';
import { Mutex, RedlockMutex } from 'redis-semaphore';

const piped = { protocol: 2, enableAutoPipelining: true, disableClientInfo: true, enableReadyCheck: false };
const clients = process.env.REDIS_URLS.split(',').map((url) => new Redis(url, piped));

export async function acquire(key, ttlMs) {
  const options = { lockTimeout: ttlMs, refreshInterval: 0, acquireTimeout: 5000 };
  const mutex = clients.length === 1 ? new Mutex(clients[0], key, options) : new RedlockMutex(clients, key, options);
  return (await mutex.tryAcquire()) ? mutex : null;
}

export const release = (mutex) => mutex.release();
export const close = () => clients.forEach((client) => client.disconnect());
