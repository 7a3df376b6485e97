import { strict as assert } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, test } from 'vitest';
import { close, LockTimeout, withLock, type Lease } from './with-lock.js';

// Starts its own Redis. Runs the lock in several processes, and injects each fault at each command: crashes, stalls,
// late and lost replies, outages and restarts. Fails if two jobs overlap, or if the lock is never released.
test('the lock holds under faults', { timeout: 600_000 }, async () => {
  const { simulate } = await import('lockbench');
  const { isBroken, message } = await simulate('./with-lock.ts', { env: 'REDIS_URL' });
  assert.equal(isBroken, false, message);
});

// The other tests use your Redis, with random lock names. They are skipped if REDIS_URL is not set.
const onRedis = { skip: !process.env['REDIS_URL'], timeout: 30_000 };
const tryOnce = (name: string) => withLock(name, 10_000, async () => 'free', 0);
afterAll(close);

test('jobs with the same name run one after the other', onRedis, async () => {
  const name = randomUUID();
  let count = 0;
  const increment = async () => {
    const before = count;
    await sleep(10);
    count = before + 1;
  };
  await Promise.all(Array.from({ length: 10 }, () => withLock(name, 10_000, increment, 20_000)));
  assert.equal(count, 10);
});

test('a job keeps its lock beyond the TTL, and blocks no other name', onRedis, async () => {
  const name = randomUUID();
  await withLock(name, 2_000, async ({ signal }) => {
    await sleep(3_000, null, { signal });
    await assert.rejects(tryOnce(name), LockTimeout);
    assert.equal(await tryOnce(randomUUID()), 'free');
  });
  assert.equal(await tryOnce(name), 'free');
});

test('a job that throws releases the lock, and the caller gets its error', onRedis, async () => {
  const name = randomUUID();
  const job = () => Promise.reject(new Error('declined'));
  await assert.rejects(withLock(name, 10_000, job), /declined/);
  assert.equal(await tryOnce(name), 'free');
});

test('a hung job is aborted and loses the lock, and its late release does not free the next one', onRedis, async () => {
  const name = randomUUID();
  let wakeUp = () => {};
  let hung: Promise<void> | undefined;
  const signal = await new Promise<AbortSignal>((started, failed) => {
    const job = (lease: Lease) => {
      started(lease.signal);
      return new Promise<void>((resolve) => (wakeUp = resolve));
    };
    hung = withLock(name, 2_000, job, 5_000, 100).catch(failed);
  });
  await once(signal, 'abort');
  assert.match(String(signal.reason), /took more than 100 ms/);
  await withLock(name, 10_000, async () => {
    wakeUp();
    await hung;
    await assert.rejects(tryOnce(name), LockTimeout);
  });
});

test('an invalid TTL is rejected, and does not look like a busy lock', async () => {
  const job = async () => assert.fail('the job must not run');
  for (const ttlMs of [0, NaN, Infinity]) await assert.rejects(withLock('report', ttlMs, job), RangeError);
});
