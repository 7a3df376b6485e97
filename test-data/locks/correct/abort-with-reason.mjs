// Correct: Node rejects with an AbortError, and the reason of abort() is only its cause.
import Redis from 'ioredis';
import { randomUUID } from 'node:crypto';
import { setInterval as every } from 'node:timers/promises';

const REL = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0";
const EXT = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],ARGV[2]) end return 0";

export default ({ urls }) => {
  const r = new Redis(urls[0], { commandTimeout: 1000 });
  r.on('error', () => {});
  return {
    async withLock(key, ttl, job) {
      const t = randomUUID();
      if ((await r.set(key, t, 'PX', ttl, 'NX')) !== 'OK') throw new Error('busy');
      const stop = new AbortController();
      (async () => {
        try {
          for await (const _ of every(ttl / 3, null, { signal: stop.signal })) await r.eval(EXT, 1, key, t, ttl).catch(() => {});
        } catch (e) {
          if (e.name !== 'AbortError') throw e;
        }
      })();
      try {
        return await job();
      } finally {
        stop.abort('job done');
        await r.eval(REL, 1, key, t);
      }
    },
    close: () => r.quit(),
  };
};
