// Wrong: an expired lock is taken over with GETSET. A client that loses this race still overwrites the winner's record with its own earlier deadline, so a third client gets the lock during the winner's lease. After https://github.com/ServiceStack/ServiceStack.Redis/pull/215
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const ifEqual = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});

// A record is "deadline:token". Deadlines use the clock of Redis.
async function write(key, record, now) {
  if (await redis.setnx(key, record)) return true;
  const current = await redis.get(key);
  if (current === null || Number(current.split(':')[0]) >= now) return false;
  return (await redis.getset(key, record)) === current;
}

export default class Lock {
  static async acquire(key, ttlMs) {
    const start = performance.now();
    const [seconds, microseconds] = await redis.time();
    const now = seconds * 1000 + Math.floor(microseconds / 1000);
    const lock = { key, record: `${now + ttlMs}:${randomUUID()}` };
    if (!(await write(key, lock.record, now))) return null;
    if (performance.now() - start < ttlMs / 2) return lock;
    await Lock.release(lock);
    return null;
  }

  static release({ key, record }) {
    return redis.eval(ifEqual("'del', KEYS[1]"), 1, key, record);
  }

  static close() {
    redis.disconnect();
  }
}
