// Correct: one timer per process renews all locks that are due in one script, as job queues do. Each job has a signal that is aborted before its lease can end.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const RENEW_ALL = `
  local answers = {}
  for i, key in ipairs(KEYS) do
    answers[i] = redis.call('get', key) == ARGV[2 * i - 1] and redis.call('pexpire', key, ARGV[2 * i]) or 0
  end
  return answers`;
const UNLOCK = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
  const held = new Set();
  let ticker;

  async function tick() {
    const now = performance.now();
    for (const lock of held) if (now - lock.confirmedAt > lock.ttlMs * 0.8) lock.lost.abort(new Error('lease not confirmed'));
    const due = [...held].filter((lock) => now - lock.sentAt >= lock.ttlMs / 5);
    if (due.length === 0) return;
    for (const lock of due) lock.sentAt = now;
    const args = [...due.map((lock) => lock.key), ...due.flatMap((lock) => [lock.token, lock.ttlMs])];
    const answers = await redis.eval(RENEW_ALL, due.length, ...args).catch(() => []);
    due.forEach((lock, i) => {
      if (answers[i] === 1) lock.confirmedAt = Math.max(lock.confirmedAt, now);
      if (answers[i] === 0 && held.has(lock)) lock.lost.abort(new Error('lock lost'));
    });
  }
  let period = Infinity;
  function adjustTicker() {
    const wanted = Math.min(...[...held].map((lock) => lock.ttlMs / 10));
    if (held.size > 0 && wanted >= period) return;
    clearInterval(ticker);
    period = wanted;
    if (held.size === 0) return;
    ticker = setInterval(tick, period);
    tick();
  }

  return {
    async withLock(key, ttlMs, job) {
      const start = performance.now();
      const lock = { key, ttlMs, token: randomUUID(), sentAt: start, confirmedAt: start, lost: new AbortController() };
      if (!(await redis.set(key, lock.token, 'PX', ttlMs, 'NX'))) throw new Error('busy');
      try {
        if (performance.now() - start > ttlMs / 2) throw new Error('lock came too late');
        held.add(lock);
        adjustTicker();
        return await job(lock.lost.signal);
      } finally {
        held.delete(lock);
        adjustTicker();
        await redis.eval(UNLOCK, 1, key, lock.token).catch(() => {});
      }
    },
    close: () => redis.disconnect(),
  };
};
