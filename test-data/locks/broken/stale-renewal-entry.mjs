// Wrong: after a lost lock or a failed release, the name stays in the list of locks that are being renewed. The next job of this process with that name gets no renewal and loses its lock. After https://github.com/redisson/redisson/issues/2515
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
const ifMine = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;
const renewing = new Set();

function startRenewal({ id, key, token, ttlMs, lost, start }) {
  if (renewing.has(id)) return undefined;
  renewing.add(id);
  let confirmedAt = start;
  return setInterval(async () => {
    const now = performance.now();
    if (now - confirmedAt > ttlMs * 0.75) lost.abort(new Error('lease not confirmed'));
    const answer = await redis.eval(ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, ttlMs).catch(() => 'unknown');
    if (answer === 1) confirmedAt = Math.max(confirmedAt, now);
    if (answer === 0) lost.abort(new Error('lock lost'));
  }, ttlMs / 6);
}

async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  const id = key;
  const lost = new AbortController();
  const start = performance.now();
  if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) throw new Error('busy');
  const timer = startRenewal({ id, key, token, ttlMs, lost, start });
  try {
    if (performance.now() - start > ttlMs / 2) throw new Error('lock came too late');
    return await job(lost.signal);
  } finally {
    clearInterval(timer);
    if (!(await redis.eval(ifMine("'del', KEYS[1]"), 1, key, token))) throw new Error('lock was not held any more');
    renewing.delete(id);
  }
}

export default { withLock, close: () => redis.disconnect() };
