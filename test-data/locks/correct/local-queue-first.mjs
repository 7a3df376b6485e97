// Correct: the callers of a process queue up per name, and only the first one asks Redis. Each takes and releases a lock of its own, and the queue moves on after any error.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'redis';

const UNLOCK = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export default ({ urls }) => {
  const redis = createClient({ url: urls[0], commandOptions: { timeout: 1000, rejectInFlight: true } });
  redis.on('error', () => {}).connect().catch(() => {});
  const tails = new Map();

  async function runLocked(key, ttlMs, job, end) {
    for (; performance.now() < end; await sleep(10 + Math.random() * 20)) {
      const token = randomUUID();
      const start = performance.now();
      if (!(await redis.set(key, token, { condition: 'NX', expiration: { type: 'PX', value: ttlMs } }))) continue;
      try {
        if (performance.now() - start < ttlMs / 2) return await job();
      } finally {
        await redis.eval(UNLOCK, { keys: [key], arguments: [token] }).catch(() => {});
      }
    }
    throw new Error(`timed out waiting for ${key}`);
  }

  return {
    withLock(key, ttlMs, job) {
      const end = performance.now() + 10_000;
      const result = (tails.get(key) ?? Promise.resolve()).then(() => runLocked(key, ttlMs, job, end));
      const tail = result
        .catch(() => {})
        .then(() => sleep(15)) // gives other processes a chance
        .then(() => tails.get(key) === tail && tails.delete(key));
      tails.set(key, tail);
      return result;
    },
    close: () => redis.destroy(),
  };
};
