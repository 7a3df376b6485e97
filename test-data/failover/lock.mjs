// The usual SET NX PX lock. The other files differ only in the settings of their client.
import { randomUUID } from 'node:crypto';

const unlock = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export function lockOn(redis) {
  redis.on('error', () => {});
  const release = ({ key, token }) => redis.eval(unlock, 1, key, token);
  return {
    async acquire(key, ttlMs) {
      const held = { key, token: randomUUID() };
      const startMs = performance.now();
      if ((await redis.set(key, held.token, 'PX', ttlMs, 'NX')) !== 'OK') return false;
      if (performance.now() - startMs < ttlMs) return held;
      await release(held);
      return false;
    },
    release,
    close: () => redis.disconnect(),
  };
}
