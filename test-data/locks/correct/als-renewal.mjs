// Correct: Node keeps the store of AsyncLocalStorage in timer callbacks.
import Redis from 'ioredis';
import { randomUUID } from 'node:crypto';
import { AsyncLocalStorage } from 'node:async_hooks';

const REL = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0";
const EXT = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],ARGV[2]) end return 0";

const context = new AsyncLocalStorage();
export default ({ urls }) => {
  const r = new Redis(urls[0], { commandTimeout: 1000 });
  r.on('error', () => {});
  const renew = () => {
    const { key, t, ttl } = context.getStore();
    r.eval(EXT, 1, key, t, ttl).catch(() => {});
  };
  return {
    async withLock(key, ttl, job) {
      const t = randomUUID();
      if ((await r.set(key, t, 'PX', ttl, 'NX')) !== 'OK') throw new Error('busy');
      return context.run({ key, t, ttl }, async () => {
        const timer = setInterval(renew, ttl / 3);
        try {
          return await job();
        } finally {
          clearInterval(timer);
          await r.eval(REL, 1, key, t);
        }
      });
    },
    close: () => r.quit(),
  };
};
