// Correct: a hash as the lock, with a fixed lease of 30 s whatever the caller asks for. It is renewed every 10 s, after a failure every second, and the job is told after 25 s without success.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import Redis from 'ioredis';

const LEASE = 30_000;
const LOCK = `
  if redis.call('exists', KEYS[1]) == 1 and redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return 0 end
  redis.call('hset', KEYS[1], ARGV[1], ARGV[2])
  return redis.call('pexpire', KEYS[1], ${LEASE})`;
const RENEW = `if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return 0 end return redis.call('pexpire', KEYS[1], ${LEASE})`;

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  return {
    async withLock(key, _ttlMs, job) {
      const field = randomUUID();
      const lost = new AbortController();
      let next, alarm;
      let running = true;
      function confirmed(sentAt) {
        const age = performance.now() - sentAt;
        clearTimeout(alarm);
        alarm = setTimeout(() => lost.abort(new Error('lease not confirmed')), Math.max(0, 25_000 - age));
        next = setTimeout(renew, Math.max(0, LEASE / 3 - age));
      }
      async function renew() {
        const sentAt = performance.now();
        const answer = await redis.eval(RENEW, 1, key, field).catch(() => 'unknown');
        if (!running) return;
        if (answer === 1) confirmed(sentAt);
        else if (answer === 0) lost.abort(new Error('lock lost'));
        else next = setTimeout(renew, 1000);
      }
      try {
        const start = performance.now();
        if (!(await redis.eval(LOCK, 1, key, field, hostname()))) throw new Error('busy');
        if (performance.now() - start > LEASE / 3) throw new Error('lock came too late');
        confirmed(start);
        return await job(lost.signal);
      } finally {
        running = false;
        clearTimeout(next);
        clearTimeout(alarm);
        await redis.hdel(key, field).catch(() => {}); // removes only the own field, and Redis removes an empty hash
      }
    },
    close: () => redis.disconnect(),
  };
};
