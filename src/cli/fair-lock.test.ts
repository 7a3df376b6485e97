/** The queue of `init --like single-fair`, with both clients on a real Redis. */
import { randomUUID } from 'node:crypto';
import { pathToFileURL } from 'node:url';
import { Redis } from 'ioredis';
import { afterAll, describe, expect, it } from 'vitest';
import { startServer } from '../backends/redis/client/testing.js';
import { lockFiles } from '../measure/run/lock-files.testing.js';
import { codeLike, type CodeSettings, type Design } from './generated-lock.js';

interface Lock {
  withLock<T>(name: string, ttlMs: number, job: () => Promise<T>, waitMs?: number): Promise<T>;
  close(): Promise<void>;
}

/** Longer than every test, so nothing here can depend on an expiry or a retry with this delay. */
const longMs = 600_000;
const patience = { timeout: 30_000 };
const files = lockFiles();
const server = await startServer();
const address = `127.0.0.1:${server.endpoint.port}`;
const admin = new Redis(`redis://${address}`);
const locks: Lock[] = [];

afterAll(async () => {
  for (const lock of locks) await lock.close();
  admin.disconnect();
  await server.stop();
  files.remove();
});

const done = async (): Promise<string> => 'done';
const queued = (name: string, count: number) =>
  expect.poll(() => admin.llen(`waiting:lock:order:${name}`), patience).toBe(count);

describe.each(['ioredis', 'redis'])('with %s', (client) => {
  /** Imports a copy with its own connections, like another process of the app. */
  async function load(settings: CodeSettings = {}, login = '', design: Design = 'single-fair'): Promise<Lock> {
    const { lock } = codeLike(design, 'lock.mjs', new Set([client]), settings);
    const text = `const process = { env: { REDIS_URL: 'redis://${login}${address}' } };\n${lock}`;
    const app = (await import(pathToFileURL(files.file(`${randomUUID()}.mjs`, text)).href)) as Lock;
    locks.push(app);
    return app;
  }

  /** Queues one job of each app behind a holder. Returns the order in which the jobs ran. */
  async function orderOf(apps: readonly Lock[], name: string): Promise<readonly number[]> {
    const order: number[] = [];
    const calls: Promise<unknown>[] = [];
    const queueAll = async (): Promise<void> => {
      for (const [at, app] of apps.entries()) {
        calls.push(app.withLock(name, longMs, async () => order.push(at), longMs));
        await queued(name, at + 1);
      }
    };
    await apps[0].withLock(name, longMs, queueAll, longMs);
    await Promise.all(calls);
    return order;
  }

  /** Returns an app that does not retry during the test, and has subscribed. */
  async function loadListener(): Promise<Lock> {
    const user = randomUUID();
    await admin.call('ACL', 'SETUSER', user, 'on', '>secret', ...aclOfHeader());
    const app = await load({ retryMs: longMs }, `${user}:secret@`);
    await app.withLock(randomUUID(), longMs, done, longMs);
    await expect.poll(() => admin.call('CLIENT', 'LIST', 'TYPE', 'pubsub'), patience).toContain(`user=${user}`);
    return app;
  }

  it('hands off in order by notifications, with the ACL of its header, and leaves no key', async () => {
    const [name, one, other] = [randomUUID(), await loadListener(), await loadListener()];
    expect(await orderOf([one, other, other, one], name)).toEqual([0, 1, 2, 3]);
    expect(await admin.keys(`*${name}`)).toEqual([]);
  });

  it('hands off in order if it may not use any channel', async () => {
    const user = randomUUID();
    await admin.call('ACL', 'SETUSER', user, 'on', '>secret', ...aclOfHeader(), 'resetchannels');
    const [one, other] = [
      await load({ retryMs: 500 }, `${user}:secret@`),
      await load({ retryMs: 500 }, `${user}:secret@`),
    ];
    expect(await orderOf([one, other, one], randomUUID())).toEqual([0, 1, 2]);
  });

  it('removes a waiter that gives up, without releasing the lock of the holder', async () => {
    const [name, app] = [randomUUID(), await loadListener()];
    const giveUp = async (): Promise<string[]> => {
      await expect(app.withLock(name, longMs, done, 20)).rejects.toThrow('it is already held');
      return admin.keys(`*${name}`);
    };
    expect(await app.withLock(name, longMs, giveUp)).toEqual([`lock:${name}`]);
  });

  it('queues a waiter if the retry delay is no whole number', async () => {
    const [name, app] = [randomUUID(), await load({ retryMs: 20.3 })];
    const nested = app.withLock(name, longMs, () => app.withLock(name, longMs, done, 0), longMs);
    await expect(nested).rejects.toThrow('it is already held');
  });

  it('skips a waiter that has crashed', async () => {
    const [name, app, crashing] = [randomUUID(), await load(), await load()];
    let next: Promise<string> | undefined;
    const crashFirstWaiter = async (): Promise<void> => {
      crashing.withLock(name, longMs, done, longMs).catch(() => {});
      await expect.poll(() => admin.pttl(`waiting:lock:order:${name}`), patience).toBeGreaterThan(0);
      await expect.poll(() => admin.pttl(`waiting:lock:seen:${name}`), patience).toBeGreaterThan(0);
      next = app.withLock(name, longMs, done, patience.timeout);
      await queued(name, 2);
      await crashing.close();
    };
    await app.withLock(name, longMs, crashFirstWaiter, longMs);
    expect(await next).toBe('done');
    expect(await admin.keys(`*${name}`)).toEqual([]);
  });

  it('and the lock of --like single exclude each other', async () => {
    const [fair, plain] = [await load(), await load({}, '', 'single')];
    for (const [holder, rival] of [
      [fair, plain],
      [plain, fair],
    ]) {
      const name = randomUUID();
      const nested = holder.withLock(name, longMs, () => rival.withLock(name, longMs, done, 300), longMs);
      await expect(nested).rejects.toThrow('it is already held');
    }
  });
});

it('retries less often than the lock without notifications', () => {
  const retryOf = (design: Design) => /^const retryMs = (\d+)/m.exec(codeLike(design, 'lock.ts', new Set()).lock)?.[1];
  expect([retryOf('single-fair'), retryOf('single')]).toEqual(['100', '20']);
});

function aclOfHeader(): readonly string[] {
  const { lock } = codeLike('single-fair', 'lock.ts', new Set());
  return /ACL: ([^.]*)/.exec(lock)?.[1].match(/[~&+]\S+/g) ?? [];
}
