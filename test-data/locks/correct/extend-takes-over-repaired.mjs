// Correct: Redlock (--nodes 3) that extends only where the value is its own, and needs a majority for it.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const ifMine = (call) => `return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${call})`;

export default ({ urls }) => {
  const servers = urls.map((url) => new Redis(url, { commandTimeout: 500, socketTimeout: 2000 }).on('error', () => {}));
  const quorum = Math.floor(servers.length / 2) + 1;

  // Asks all servers, and answers as soon as the result is certain.
  const majority = (ask, withinMs = Infinity) =>
    new Promise((resolve) => {
      const start = performance.now();
      let [yes, no] = [0, 0];
      servers.forEach(async (server) => {
        if (await ask(server).catch(() => null)) yes++;
        else no++;
        if (yes >= quorum) resolve(performance.now() - start < withinMs);
        if (no > servers.length - quorum) resolve(false);
      });
    });
  const release = ({ key, token }) => majority((server) => server.eval(ifMine("'del', KEYS[1]"), 1, key, token));

  return {
    async acquire(key, ttlMs) {
      const lock = { key, token: randomUUID() };
      if (await majority((server) => server.set(key, lock.token, 'PX', ttlMs, 'NX'), ttlMs / 2)) return lock;
      await release(lock);
      return null;
    },
    async extend(lock, ttlMs) {
      const ask = (server) => server.eval(ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, lock.key, lock.token, ttlMs);
      return (await majority(ask, ttlMs / 2)) && lock;
    },
    release,
    close: () => servers.forEach((server) => server.disconnect()),
  };
};
