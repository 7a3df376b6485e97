/** The Redis lock of `init --like` with fake timers and mocks, as in the unit tests of an app. */
import { randomUUID } from 'node:crypto';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startServer, type TestServer } from '../../backends/redis/client/testing.js';
import { codeLike } from '../generated-lock.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

type Job<T> = (lease: { signal: AbortSignal }) => Promise<T>;
interface Lock {
  withLock<T>(name: string, ttlMs: number, job: Job<T>, waitMs?: number, maxHoldMs?: number): Promise<T>;
  close(): Promise<void>;
}

const ttlMs = 600_000;
const done = async () => 'done';
const fakeTimeouts = () => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
let server: TestServer;
let admin: Redis;

beforeAll(async () => {
  server = await startServer();
  const url = `redis://127.0.0.1:${server.endpoint.port}`;
  vi.stubEnv('REDIS_URL', url);
  admin = new Redis(url);
  await admin.ping();
});

afterEach(() => void vi.useRealTimers());

afterAll(async () => {
  admin.disconnect();
  await server.stop();
  removeTempFolders();
});

async function load(client: string, edit = (text: string) => text): Promise<Lock> {
  // vitest leaves files in a folder named dist to Node.
  const folder = join(makeTempFolder(), 'dist');
  mkdirSync(folder);
  symlinkSync(fileURLToPath(new URL('../../../../node_modules', import.meta.url)), join(folder, 'node_modules'));
  const file = join(folder, 'lock.mjs');
  writeFileSync(file, edit(codeLike('single', file, new Set([client])).lock));
  const lock = (await import(pathToFileURL(file).href)) as Lock;
  onTestFinished(() => lock.close());
  return lock;
}

describe.each(['ioredis', 'redis'])('the lock on %s', (client) => {
  it('is not renewed at maxHoldMs, even if timers fire before the clock shows that time', async () => {
    const lock = await load(client);
    const maxHoldMs = ttlMs / 10;
    await admin.config('RESETSTAT');
    fakeTimeouts();
    const job: Job<unknown> = async ({ signal }) => {
      vi.advanceTimersByTime(maxHoldMs);
      return signal.reason;
    };
    const reason = await lock.withLock(randomUUID(), ttlMs, job, 0, maxHoldMs);
    expect(await admin.info('commandstats')).not.toContain('pexpire');
    expect(String(reason)).toContain('the job took more than');
  });

  it('clears its fake timers, and still times out with real timers', async () => {
    const lock = await load(client);
    fakeTimeouts();
    await lock.withLock(randomUUID(), ttlMs, done);
    // node-redis keeps a timer of its own for the deadlines of its commands.
    expect(vi.getTimerCount()).toBe(client === 'redis' ? 1 : 0);
    vi.useRealTimers();

    await admin.call('CLIENT', 'PAUSE', ttlMs, 'WRITE');
    onTestFinished(async () => {
      await admin.call('CLIENT', 'UNPAUSE');
    });
    await expect(lock.withLock(randomUUID(), ttlMs, done, 0)).rejects.toThrow('no reply within');
  });
});

it('the lock on ioredis works while setImmediate is fake, too', async () => {
  const lock = await load('ioredis');
  vi.useFakeTimers();
  expect(await lock.withLock(randomUUID(), ttlMs, done)).toBe('done');
});

it('the lock is taken and released on ioredis-mock', async () => {
  const lock = await load('ioredis', (text) => text.replace("{ Redis } from 'ioredis'", "Redis from 'ioredis-mock'"));
  await lock.withLock('mocked', ttlMs, async () => {
    expect(await admin.exists('lock:mocked')).toBe(0);
    await expect(lock.withLock('mocked', ttlMs, done, 0)).rejects.toThrow('it is already held');
  });
  expect(await lock.withLock('mocked', ttlMs, done, 0)).toBe('done');
});

it('a job can replace the signal of its lease', async () => {
  const lock = await load('ioredis');
  const other = new AbortController().signal;
  const job: Job<AbortSignal> = async (lease) => {
    lease.signal = other;
    return lease.signal;
  };
  expect(await lock.withLock(randomUUID(), ttlMs, job)).toBe(other);
});
