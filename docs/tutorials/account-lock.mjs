// A service's lock, and its adapter. It uses the npm package redlock, with retry settings from the environment.
import { Redis } from 'ioredis';
import Redlock from 'redlock';

const clients = process.env.REDIS_URLS.split(',').map((url) =>
  new Redis(url, { commandTimeout: 1000 }).on('error', () => {}),
);
const redlock = new Redlock(clients, {
  retryDelay: Number(process.env.RETRY_DELAY_MS ?? 200),
  retryCount: Number(process.env.RETRIES ?? 10),
  retryJitter: 10,
});
redlock.on('error', () => {});

export default {
  withLock: (account, ttlMs, job) => redlock.using([`lock:${account}`], ttlMs, job),
  close: () => clients.forEach((client) => client.disconnect()),
};
