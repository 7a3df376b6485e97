// Correct: Redlock (--nodes 5) that asks one server after the other, each for a tenth of the TTL at most, and stops when a majority is out of reach. It subtracts a margin for drift, and releases on all servers in reverse order.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const ifMine = (call) => `return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${call})`;

function within(ms, command) {
  let timer;
  const timeout = new Promise((resolve) => (timer = setTimeout(resolve, ms, null)));
  return Promise.race([command.catch(() => null), timeout]).finally(() => clearTimeout(timer));
}

export default ({ urls }) => {
  const servers = urls.map((url) => new Redis(url, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {}));
  const quorum = Math.floor(servers.length / 2) + 1;

  // Returns the end of the lease, or null.
  async function round(ttlMs, ask) {
    const [start, startedAt] = [performance.now(), Date.now()];
    let refusals = 0;
    for (const server of servers) {
      if (!(await within(ttlMs / 10, ask(server))) && ++refusals > servers.length - quorum) return null;
    }
    const validMs = Math.floor(ttlMs * 0.99) - 2;
    return performance.now() - start < validMs ? startedAt + validMs : null;
  }
  async function release({ key, token, ttlMs }) {
    let deleted = 0;
    for (const server of servers.toReversed()) {
      if (await within(ttlMs / 10, server.eval(ifMine("'del', KEYS[1]"), 1, key, token))) deleted++;
    }
    return deleted >= quorum;
  }

  return {
    async acquire(key, ttlMs) {
      const lock = { key, ttlMs, token: randomUUID() };
      lock.expiresAt = await round(ttlMs, (server) => server.set(key, lock.token, 'PX', ttlMs, 'NX'));
      if (lock.expiresAt) return lock;
      await release(lock);
      return null;
    },
    async extend(lock, ttlMs) {
      const expiresAt = await round(ttlMs, (server) => server.eval(ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, lock.key, lock.token, ttlMs));
      return expiresAt !== null && Object.assign(lock, { expiresAt });
    },
    release,
    close: () => servers.forEach((server) => server.disconnect()),
  };
};
