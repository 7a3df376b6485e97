// redlock 5 as an adapter, set up like the built-in lock `redlock-v5@profile=default`.
import Redis from 'ioredis';
import Redlock from 'redlock-v5';

export default ({ urls }) => {
  const clients = urls.map((url) => new Redis(url).on('error', () => {}));
  const redlock = new Redlock(clients).on('error', () => {});
  return {
    async acquire(key, ttlMs) {
      try {
        return await redlock.acquire([key], ttlMs);
      } catch (error) {
        if (error.name === 'ExecutionError') return null;
        throw error;
      }
    },
    release: (lock) => lock.release(),
    close: () => clients.forEach((client) => client.disconnect()),
  };
};
