// Correct: the key is the SHA-256 of the name, the value is binary, and the lease is rounded up to whole seconds. It retries with exponential backoff, also after errors, and loads its script again after NOSCRIPT.
import { createHash, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL, { keyPrefix: 'shop:', commandTimeout: 1000, socketTimeout: 2000 }).on('error', () => {});
const UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('unlink', KEYS[1]) end return 0";
const UNLOCK_SHA = createHash('sha1').update(UNLOCK).digest('hex');

async function release({ key, secret }) {
  const answer = await redis.evalsha(UNLOCK_SHA, 1, key, secret).catch((error) => {
    if (!error.message.includes('NOSCRIPT')) throw error;
    return redis.eval(UNLOCK, 1, key, secret);
  });
  return answer === 1;
}

async function acquire(name, ttlMs) {
  const key = createHash('sha256').update(name).digest('base64url');
  for (let attempt = 0; ; attempt++) {
    const lock = { key, secret: randomBytes(20), expiresAt: Date.now() + ttlMs };
    const start = performance.now();
    const answer = await redis.set(key, lock.secret, 'EX', Math.ceil(ttlMs / 1000), 'NX').catch((error) => error);
    if (answer === 'OK' && performance.now() - start < ttlMs / 2) return lock;
    if (answer !== null) await release(lock).catch(() => {}); // too late, or nobody knows whether it was set
    if (attempt === 8 && answer instanceof Error) throw answer;
    if (attempt === 8) return null;
    await sleep(Math.min(400, 10 * 2 ** attempt) * (0.5 + Math.random() / 2));
  }
}

export default { acquire, release, close: () => redis.disconnect() };
