// Correct: the renewal passes milliseconds to a script that expects them. The job is told if the lease cannot be confirmed.
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const REPLACE = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end redis.call('set', KEYS[1], ARGV[2], 'PX', ARGV[3]) return 1";
const REMOVE = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end return redis.call('del', KEYS[1])";

export default ({ urls }) => {
  const redis = createClient({ url: urls[0], commandOptions: { timeout: 1000, rejectInFlight: true } });
  redis.on('error', () => {}).connect().catch(() => {});
  const replaceIfEqual = (key, expected, value, ttlMs) =>
    redis.eval(REPLACE, { keys: [key], arguments: [expected, value, String(ttlMs)] });

  return {
    async withLock(key, ttlMs, job) {
      const token = randomUUID();
      const lost = new AbortController();
      let confirmedAt = performance.now();
      if (!(await redis.set(key, token, { condition: 'NX', expiration: { type: 'PX', value: ttlMs } }))) throw new Error('busy');
      const timer = setInterval(async () => {
        const now = performance.now();
        if (now - confirmedAt > ttlMs * 0.75) lost.abort(new Error('lease not confirmed'));
        const answer = await replaceIfEqual(key, token, token, ttlMs).catch(() => 'unknown');
        if (answer === 1) confirmedAt = Math.max(confirmedAt, now);
        if (answer === 0) lost.abort(new Error('lock lost'));
      }, ttlMs / 6);
      try {
        if (performance.now() - confirmedAt > ttlMs / 2) throw new Error('lock came too late');
        return await job(lost.signal);
      } finally {
        clearInterval(timer);
        await redis.eval(REMOVE, { keys: [key], arguments: [token] }).catch(() => {});
      }
    },
    close: () => redis.destroy(),
  };
};
