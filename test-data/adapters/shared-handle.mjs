// Keeps one handle for each name, so a late holder releases the lock of the next one. It does not await the release.
import Redis from 'ioredis';
import Redlock from 'redlock-v4';

export default ({ urls }) => {
  const redis = new Redis(urls[0]).on('error', () => {});
  const redlock = new Redlock([redis], { retryCount: 0 });
  const handles = new Map();
  return {
    async withLock(name, ttlMs, job) {
      handles.set(name, await redlock.lock(name, ttlMs));
      await job();
      handles
        .get(name)
        .unlock()
        .catch(() => {});
    },
    close: () => redis.disconnect(),
  };
};
