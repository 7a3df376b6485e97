// Wrong: the release is a plain DEL, sent only while the client's clock says that the lease is valid. A DEL that is late frees the lock of the next holder.
import Redis from 'ioredis';

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, autoResendUnfulfilledCommands: false }).on('error', () => {});
  return {
    async acquire(key, ttlMs) {
      const until = Date.now() + ttlMs;
      return (await redis.set(key, '1', 'PX', ttlMs, 'NX')) === 'OK' && { key, until };
    },
    async release({ key, until }) {
      if (Date.now() < until) await redis.del(key);
    },
  };
};
