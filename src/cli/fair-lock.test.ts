/** The queue and the errors of `init --like single-fair` and `single`, with both clients on a real Redis. */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { pathToFileURL } from 'node:url';
import { Redis } from 'ioredis';
import { afterAll, describe, expect, it } from 'vitest';
import { startServer } from '../backends/redis/client/testing.js';
import { lockFiles } from '../measure/run/lock-files.testing.js';
import { codeLike, type CodeSettings, type Design } from './generated-lock.js';

interface Lock {
  withLock<T>(name: string, ttlMs: number, job: () => Promise<T>, waitMs?: number): Promise<T>;
  close(): Promise<void>;
  /** Moves the clock of this copy forward. */
  stall(ms: number): void;
  readonly warnings: readonly string[];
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

/** Creates a user with these rules, and returns the login for an address. */
async function loginWith(...rules: string[]): Promise<string> {
  const user = randomUUID();
  await admin.call('ACL', 'SETUSER', user, 'on', '>secret', ...rules);
  return `${user}:secret@`;
}

/** Puts a waiter at the head of a queue, or renews its place. It never takes the lock. */
async function keepSlowWaiter(name: string): Promise<void> {
  const script = `if redis.call('hset', KEYS[2], 'slow/1', redis.call('time')[1] * 1000 + math.floor(redis.call('time')[2] / 1000)) == 1
    then redis.call('lpush', KEYS[1], 'slow/1') end`;
  await admin.eval(script, 2, `waiting:lock:order:${name}`, `waiting:lock:seen:${name}`);
}

const done = async (): Promise<string> => 'done';
const queued = (name: string, count: number) =>
  expect.poll(() => admin.llen(`waiting:lock:order:${name}`), patience).toBe(count);

describe.each(['ioredis', 'redis'])('with %s', (client) => {
  /** Imports a copy with its own connections, like another process of the app. */
  async function load(
    settings: CodeSettings = {},
    login = '',
    design: Design = 'single-fair',
    path = '',
  ): Promise<Lock> {
    const { lock } = codeLike(design, 'lock.mjs', new Set([client]), settings);
    const text = `const process = { env: { REDIS_URL: 'redis://${login}${address}${path}' }, emitWarning: (text) => warnings.push(text) };
      export const warnings = [];
      let stalledMs = 0;
      export const stall = (ms) => (stalledMs += ms);
      const performance = { now: () => globalThis.performance.now() + stalledMs };\n${lock}`;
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

  it('grants a lock that the first waiter leaves free', async () => {
    const [name, app] = [randomUUID(), await load()];
    await keepSlowWaiter(name);
    await expect(app.withLock(name, longMs, done, 0)).rejects.toThrow('it is already held');
    using _ = setInterval(() => void keepSlowWaiter(name), 20);
    const readMark = () => admin.hget(`waiting:lock:seen:${name}`, 'free');
    expect(await app.withLock(name, longMs, readMark, 10_000)).toBeNull();
  });

  it('does not count the time in which a lock is held as free', async () => {
    const [name, app] = [randomUUID(), await loadListener()];
    const askBehindWaiter = async (): Promise<string[]> => {
      await keepSlowWaiter(name);
      await expect(app.withLock(name, longMs, done, 0)).rejects.toThrow('it is already held');
      return admin.hkeys(`waiting:lock:seen:${name}`);
    };
    expect(await app.withLock(name, longMs, askBehindWaiter, longMs)).toEqual(['slow/1']);
  });

  it('lets a waiter take a free lock out of turn only after it has stalled', async () => {
    const [name, app] = [randomUUID(), await loadListener()];
    await keepSlowWaiter(name);
    const call = app.withLock(name, longMs, done, 10 * longMs);
    await queued(name, 2);
    const place = String(await admin.lindex(`waiting:lock:order:${name}`, 1));
    const wake = () => admin.publish(place.replace(/\/\d+$/, ''), place);
    await admin.hset(`waiting:lock:seen:${name}`, place, 0);
    await wake();
    await expect
      .poll(async () => Number(await admin.hget(`waiting:lock:seen:${name}`, place)), patience)
      .toBeGreaterThan(0);
    app.stall(3 * longMs);
    await wake();
    expect(await call).toBe('done');
  });

  it('selects a database with the ACL of its header', async () => {
    const app = await load({}, await loginWith(...aclOfHeader()), 'single-fair', '/2');
    expect(await app.withLock(randomUUID(), longMs, done)).toBe('done');
  });

  it('throws an error that no retry can fix, instead of calling the lock busy', async () => {
    const withoutTime = await load({}, await loginWith('~*', '&*', '+@all', '-time'));
    await expect(withoutTime.withLock(randomUUID(), longMs, done, longMs)).rejects.toThrow(
      /can't run this command|no permissions/,
    );
    const name = randomUUID();
    await admin.set(`waiting:lock:order:${name}`, 'no list');
    await expect((await load()).withLock(name, longMs, done, longMs)).rejects.toThrow('WRONGTYPE');
    expect(withoutTime.warnings).toEqual([]);
  });

  it.each([
    ['OOM', 'maxmemory', '1'],
    ['NOREPLICAS', 'min-replicas-to-write', '1'],
  ])('keeps retrying after %s', async (code, setting, value) => {
    const app = await load();
    await admin.config('SET', setting, value);
    const error: unknown = await app.withLock(randomUUID(), longMs, done, 10).catch((thrown: unknown) => thrown);
    await admin.config('SET', setting, '0');
    expect(error).toMatchObject({ name: 'LockTimeout', message: expect.stringContaining(code) });
  });

  it('warns once if it may not release, and returns the result of the job', async () => {
    const app = await load({}, await loginWith('~*', '+@all', '-eval'), 'single');
    for (const name of [randomUUID(), randomUUID()]) expect(await app.withLock(name, longMs, done)).toBe('done');
    expect(app.warnings).toEqual([expect.stringMatching(/cannot be released.*NOPERM/)]);
  });

  it('asks for no maintenance notifications, which would open a second connection', async () => {
    const sent: string[] = [];
    const proxy = createServer((socket) => {
      socket.on('data', (data) => sent.push(String(data)));
      pipeline(socket, connect(server.endpoint.port, '127.0.0.1'), socket, () => {});
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const { lock } = codeLike('single', 'lock.mjs', new Set([client]));
    const text = `const process = { env: { REDIS_URL: 'redis://127.0.0.1:${(proxy.address() as AddressInfo).port}' } };\n${lock}`;
    const app = (await import(pathToFileURL(files.file(`${randomUUID()}.mjs`, text)).href)) as Lock;
    await app.withLock(randomUUID(), longMs, done);
    await app.close();
    proxy.close();
    expect(sent.join('')).toMatch(/PX/);
    expect(sent.join('')).not.toMatch(/maint_notifications/i);
  });

  // node-redis always writes in the next turn of the event loop.
  if (client === 'ioredis')
    it('sends a release before the event loop goes on, even while another reply is due', async () => {
      const [name, app] = [randomUUID(), await load({}, '', 'single')];
      const [started, job] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      const holding = app.withLock(name, longMs, () => (started.resolve(), job.promise));
      await started.promise;
      const other = app.withLock(randomUUID(), longMs, done);
      for (let step = 0; step < 40; step += 1) await Promise.resolve(step === 10 && job.resolve());
      // This program blocks the event loop, and ends only when the key is gone.
      const wait = `const socket = net.connect(${server.endpoint.port}), ask = () => socket.write('EXISTS lock:${name}\\r\\n');
        socket.on('connect', ask).on('data', (reply) => (reply.includes(':0') ? socket.end() : ask()));`;
      expect(spawnSync(process.execPath, ['-e', wait], patience).status).toBe(0);
      await Promise.all([holding, other]);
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
