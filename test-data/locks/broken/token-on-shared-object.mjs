// Wrong: the callers of a process share one lock object per name, and the object stores the latest token. A holder that ends late releases with the token of the next holder, and a third client gets the lock. After https://github.com/redis/redis-py/issues/416
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

class Mutex {
  constructor(redis, key) {
    this.redis = redis;
    this.key = key;
  }

  async run(ttlMs, job) {
    const token = randomUUID();
    const start = performance.now();
    if (!(await this.redis.set(this.key, token, 'PX', ttlMs, 'NX'))) throw new Error('the lock is busy');
    this.token = token;
    try {
      if (performance.now() - start > ttlMs / 2) throw new Error('the lock came too late');
      return await job();
    } finally {
      await this.redis.eval(RELEASE, 1, this.key, this.token).catch(() => {});
    }
  }
}

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const mutexes = new Map();

  return {
    withLock(key, ttlMs, job) {
      if (!mutexes.has(key)) mutexes.set(key, new Mutex(redis, key));
      return mutexes.get(key).run(ttlMs, job);
    },
    close: () => redis.disconnect(),
  };
};
