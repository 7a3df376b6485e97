// Logs in with a wrong password, and treats every error as a busy lock.
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0], { enableReadyCheck: false, username: 'app', password: 'not-the-password' });
  redis.on('error', () => {});
  return {
    acquire: (key, ttlMs) =>
      redis.set(key, 'taken', 'PX', ttlMs, 'NX').then(
        (reply) => reply && key,
        () => null,
      ),
    release: (key) => redis.del(key),
    close: () => redis.disconnect(),
  };
};
