/**
 * Checks one guarantee of a generated Redis lock: `node THIS_FILE LOCK_FILE GUARANTEE`. It throws if the
 * guarantee is broken, and never calls `process.exit`, so a timer or connection that is left behind keeps it running.
 */
import { strict as assert } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

type Job<T> = (lease: { signal: AbortSignal }) => Promise<T>;
interface Lock {
  withLock<T>(name: string, ttlMs: number, job: Job<T>, waitMs?: number, maxHoldMs?: number): Promise<T>;
  close(): Promise<void>;
}

/** Longer than the test, so a lock that is free again was released, and a timer that is left behind is noticed. */
const longMs = 600_000;
const done = async (): Promise<string> => 'done';
const block = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
const use = (lock: Lock, name: string = randomUUID()) => lock.withLock(name, longMs, done, 30_000);

/** Puts proxies before the servers. Returns a function that silences the open connections, while new ones work. */
async function startProxies(): Promise<() => void> {
  const clients: Socket[] = [];
  const urls: string[] = [];
  for (const url of String(process.env['REDIS_URLS']).split(',')) {
    const proxy = createServer((near) => {
      const far = connect(Number(new URL(url).port), '127.0.0.1').unref();
      clients.push(near.unref().on('error', () => {}));
      near.pipe(far.on('error', () => {})).pipe(near);
    });
    await once(proxy.listen(0, '127.0.0.1').unref(), 'listening');
    urls.push(`redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  }
  Object.assign(process.env, { REDIS_URL: urls[0], REDIS_URLS: urls.join() });
  return () => clients.forEach((client) => client.unpipe());
}

export const guarantees: Readonly<Record<string, (lock: Lock) => Promise<void>>> = {
  async 'times out with real timers after fake ones'(lock) {
    const silence = await startProxies();
    await use(lock);
    mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    await use(lock);
    // This command is still pending when its fake timer dies.
    silence();
    lock.withLock(randomUUID(), longMs, done, 0).catch(() => {});
    await new Promise((resolve) => setImmediate(resolve));
    mock.timers.reset();
    await assert.rejects(lock.withLock(randomUUID(), longMs, done, 0), /no reply within/);
  },

  async 'aborts the signal after a stall, whenever the job first reads it'(lock) {
    await use(lock);
    for (const isReadBefore of [true, false]) {
      const job: Job<void> = async (lease) => {
        if (isReadBefore) lease.signal.throwIfAborted();
        block(1_000);
        lease.signal.throwIfAborted();
      };
      await assert.rejects(lock.withLock(randomUUID(), 1_000, job, 30_000), /not renewed in time/);
    }
  },

  async 'gives the lock up at maxHoldMs, even if the job has not read its signal'(lock) {
    const name = randomUUID();
    const job: Job<unknown> = async (lease) => {
      await use(lock, name);
      return { ...lease }.signal.reason;
    };
    assert.match(String(await lock.withLock(name, 1_000, job, 30_000, 100)), /took more than 100 ms/);
  },

  async 'does not time out because the process is busy'(lock) {
    await use(lock);
    const attempts = [1, 2, 3].map(() => lock.withLock(randomUUID(), longMs, done, 0));
    await new Promise((resolve) => setImmediate(resolve));
    block(1_500);
    await Promise.all(attempts);
  },

  async 'fails all commands of a silent connection, and replaces it'(lock) {
    const silence = await startProxies();
    await use(lock);
    silence();
    const attempt = () => assert.rejects(lock.withLock(randomUUID(), longMs, done, 0), /no reply within/);
    await Promise.all([attempt(), attempt(), sleep(300).then(attempt)]);
    await use(lock);
  },

  async 'fails pending and later calls after close()'(lock) {
    const name = randomUUID();
    await lock.withLock(name, longMs, async () => {
      const waiting = assert.rejects(use(lock, name), /close\(\)/);
      await sleep(50);
      const sent = assert.rejects(use(lock), /close\(\)/);
      await lock.close();
      await Promise.all([waiting, sent]);
    });
    await assert.rejects(use(lock), /close\(\)/);
  },

  async 'has released the lock when the process exits'(lock) {
    const name = randomUUID();
    await Promise.all([use(lock, name), use(lock, name)]);
    await lock.close();
    const next = (await import(`${pathToFileURL(process.argv[2]).href}?again`)) as Lock;
    await use(next, name).finally(next.close);
  },
};

if (process.argv[1] === import.meta.filename) {
  const lock = (await import(pathToFileURL(process.argv[2]).href)) as Lock;
  await guarantees[process.argv[3]](lock).finally(lock.close);
  console.log('kept');
}
