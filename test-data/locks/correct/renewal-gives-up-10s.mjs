// Correct: a fixed lease of 10 s, renewed by an async loop. After 7 s without a confirmed renewal the loop gives up for good and aborts the signal of the job, and withLock throws.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'redis';

const LEASE = 10_000;
const GIVE_UP = 7000; // plus one pause and one timeout, still inside the lease
const redis = createClient({ url: process.env.REDIS_URL, commandOptions: { timeout: 1000, rejectInFlight: true } });
await redis.on('error', () => {}).connect();

const ifMine = (call, key, token) =>
  redis.eval(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`, { keys: [key], arguments: [token] });

async function keepAlive(key, token, confirmedAt, signal) {
  for (let pause = 2500; ; ) {
    await sleep(pause, undefined, { signal });
    const sentAt = performance.now();
    if (sentAt - confirmedAt > GIVE_UP) throw new Error('could not renew the lock in time');
    const answer = await ifMine(`'pexpire', KEYS[1], ${LEASE}`, key, token).catch(() => 'unknown');
    if (answer === 0) throw new Error('lock lost');
    if (answer === 1) confirmedAt = sentAt;
    pause = answer === 1 && performance.now() - sentAt < 1000 ? 2500 : 250;
  }
}

async function withLock(key, _ttlMs, job) {
  const token = randomUUID();
  const [done, lost] = [new AbortController(), new AbortController()];
  const start = performance.now();
  try {
    if (!(await redis.set(key, token, { condition: 'NX', expiration: { type: 'PX', value: LEASE } }))) throw new Error('busy');
    if (performance.now() - start > 2000) throw new Error('lock came too late');
    keepAlive(key, token, start, done.signal).catch((error) => done.signal.aborted || lost.abort(error));
    const result = await job(lost.signal);
    lost.signal.throwIfAborted();
    return result;
  } finally {
    done.abort();
    await ifMine("'del', KEYS[1]", key, token).catch(() => {});
  }
}

export default { withLock, close: () => redis.destroy() };
