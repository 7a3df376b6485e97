// Correct: Redlock (--nodes 3) counts the lease from before the request, so the time for the answers is subtracted.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

export default ({ urls }) => {
  const servers = urls.map((url) => new Redis(url, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {}));
  const quorum = Math.floor(servers.length / 2) + 1;

  // Asks all servers, and answers as soon as the result is certain.
  const majority = (ask) =>
    new Promise((resolve) => {
      let [yes, no] = [0, 0];
      servers.forEach(async (server) => {
        if (await ask(server).catch(() => null)) yes++;
        else no++;
        if (yes >= quorum) resolve(true);
        if (no > servers.length - quorum) resolve(false);
      });
    });
  const release = ({ key, token }) => majority((server) => server.eval(RELEASE, 1, key, token));

  return {
    async acquire(key, ttlMs) {
      for (let attempt = 0; attempt < 3; attempt++) {
        const token = randomUUID();
        const start = performance.now();
        const hasQuorum = await majority((server) => server.set(key, token, 'PX', ttlMs, 'NX'));
        const validMs = ttlMs * 0.99 - 2 - (performance.now() - start);
        if (hasQuorum && validMs > ttlMs / 2) return { key, token, expiresAt: Math.floor(Date.now() + validMs) };
        await release({ key, token });
        await sleep(10 + Math.random() * 40);
      }
      return null;
    },
    release,
    close: () => servers.forEach((server) => server.disconnect()),
  };
};
