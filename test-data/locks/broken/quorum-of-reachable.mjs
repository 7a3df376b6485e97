// Wrong: redlock (--nodes 5) takes the majority of the servers that it can reach, not of all, so both sides of a partition get the lock.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export default async ({ urls }) => {
  const servers = urls.map((url) =>
    new Redis(url, { commandTimeout: 200, enableOfflineQueue: false, lazyConnect: true }).on('error', () => {}),
  );
  await Promise.allSettled(servers.map((server) => server.connect()));
  const release = ({ key, token }) => Promise.allSettled(servers.map((server) => server.eval(free, 1, key, token)));
  return {
    async acquire(key, ttlMs) {
      const token = randomUUID();
      const start = performance.now();
      const answers = await Promise.allSettled(servers.map((server) => server.set(key, token, 'PX', ttlMs, 'NX')));
      const votes = answers.filter((answer) => answer.value === 'OK').length;
      const needed = Math.floor(answers.filter((answer) => answer.status === 'fulfilled').length / 2) + 1;
      if (votes >= needed && performance.now() - start < ttlMs * 0.9) return { key, token };
      await release({ key, token });
      return null;
    },
    release,
    close: () => servers.forEach((server) => server.disconnect()),
  };
};
