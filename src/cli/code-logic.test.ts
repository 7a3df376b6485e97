/** The logic of `docs/code/`, with a written store and a clock that only the test moves. */
import { describe, expect, it, vi } from 'vitest';
import { withFakeTimers } from '../measure/worker/contender.testing.js';
import { delay, nowMs } from '../base/clock.js';
import { load } from './code.testing.js';

type Job = (lease: { signal: AbortSignal }) => Promise<unknown>;
type WithLock = (name: string, ttlMs: number, job: Job, waitMs: number, maxHoldMs: number) => Promise<unknown>;
type Answers = Partial<Record<'take' | 'extend' | 'release', () => Promise<unknown>>>;
const broken = (): Promise<never> => Promise.reject(new Error('broken'));

/** Returns the events of one call with a TTL of 900 ms, a wait of 50 ms and `maxHoldMs` 1400. */
async function eventsOf(jobMs: number, answers: Answers = {}): Promise<string> {
  const events: string[] = [];
  const note = (text: string): void => void events.push(`${Math.round(nowMs())} ${text}`);
  const call = (name: keyof Answers, usual: unknown) => async (_: string, owner: number) => {
    note(`${name} ${owner}`);
    return answers[name]?.() ?? usual;
  };
  const store = {
    take: call('take', {}),
    extend: call('extend', true),
    release: call('release', 1),
    isPermanent: (error: unknown) => error instanceof TypeError,
  };
  let owners = 0;
  const withoutChance = Object.create(Math, { random: { value: () => 0.5 } }) as object;
  const scope = { store, randomUUID: () => (owners += 1), performance: { now: nowMs }, Math: withoutChance };
  const job: Job = ({ signal }) => {
    signal.onabort = () => note('lost');
    return delay(jobMs);
  };
  await withFakeTimers(async () => {
    await load<WithLock>('with-lock', 'withLock', scope)('a', 900, job, 50, 1400).catch((error: Error) =>
      note(error.name),
    );
  });
  return events.join(', ');
}

it.each<[string, number, Answers, string]>([
  ['renews after a third of the TTL', 700, {}, '0 take 1, 300 extend 1, 600 extend 1, 700 release 1'],
  [
    'stops at maxHoldMs',
    2000,
    {},
    '0 take 1, 300 extend 1, 600 extend 1, 900 extend 1, 1200 extend 1, 1400 lost, 2000 release 1',
  ],
  ['aborts if the key is gone', 700, { extend: async () => false }, '0 take 1, 300 extend 1, 300 lost, 700 release 1'],
  [
    'counts 98 % of the TTL from its request',
    950,
    { take: () => delay(100).then(() => ({})), extend: () => delay(5000) },
    '0 take 1, 300 extend 1, 882 lost, 1050 release 1',
  ],
  [
    'repeats a failed renewal',
    400,
    { extend: broken },
    '0 take 1, 300 extend 1, 345 extend 1, 390 extend 1, 400 release 1',
  ],
  [
    'tries last at the deadline',
    9,
    { take: async () => null },
    '0 take 1, 20 take 2, 40 take 3, 50 take 4, 50 LockTimeout',
  ],
  [
    'gives a late grant back',
    9,
    { take: () => delay(450).then(() => ({})) },
    '0 take 1, 450 release 1, 450 LockTimeout',
  ],
  [
    'does not repeat a permanent error',
    9,
    { take: () => Promise.reject(new TypeError()) },
    '0 take 1, 0 release 1, 0 TypeError',
  ],
  [
    'tries a release four times',
    9,
    { release: broken },
    '0 take 1, 9 release 1, 1009 release 1, 2009 release 1, 3009 release 1',
  ],
])('withLock %s', async (_, jobMs, answers, expected) => expect(await eventsOf(jobMs, answers)).toBe(expected));

it.each<[string, (signal: AbortSignal) => unknown]>([
  ['aborted', (signal) => signal.aborted],
  ['reason', (signal) => signal.reason as unknown],
  [
    'throwIfAborted',
    (signal) =>
      Promise.resolve()
        .then(() => signal.throwIfAborted())
        .catch(Boolean),
  ],
])('after a stall beyond the lease, %s shows the loss before any timer has fired', async (_, read) => {
  let clockMs = 0;
  const store = { take: async () => ({}), release: async () => 1 };
  const scope = { store, randomUUID: () => 1, performance: { now: () => clockMs } };
  const job: Job = async ({ signal }) => {
    const before = await read(signal);
    clockMs = 60_000;
    return [before, await read(signal)].map(Boolean);
  };
  expect(await load<WithLock>('with-lock', 'withLock', scope)('a', 60_000, job, 0, Infinity)).toEqual([false, true]);
});

it('the commands of one tick share a write, and one without a reply times out although another has its reply', async () => {
  const calls: string[] = [];
  const client = {
    ready: Promise.resolve(),
    setIfFree: (key: string) => (key === 'lock:answered' ? Promise.resolve('OK') : new Promise(() => {})),
    ...Object.fromEntries(['cork', 'uncork', 'destroy'].map((name) => [name, () => calls.push(name)])),
  };
  const timers = new Set<() => void>();
  const scope = {
    connect: () => client,
    setInterval: (tick: () => void) => timers.add(tick) && tick,
    clearInterval: (tick: () => void) => timers.delete(tick),
  };
  type ServerAt = (url: string, variable: string) => { take(name: string): Promise<boolean> };
  const server = load<ServerAt>('redis-server', 'serverAt', scope)('redis://127.0.0.1:1', 'REDIS_URL');
  const [answered, silent] = [server.take('answered'), server.take('silent')];
  expect(await answered).toBe(true);
  for (let ticks = 0; ticks < 10; ticks += 1) for (const tick of timers) tick();
  expect(calls).toEqual(['cork', 'uncork', 'destroy']);
  await expect(silent).rejects.toThrow('no reply within 1000 ms');
  expect(timers.size).toBe(0);
});

it('a repeated subscription with node-redis, which sends nothing, still notices a broken connection', async () => {
  const redis = { on: () => redis, connect: async () => {}, subscribe: async () => {}, ping: broken };
  type Connect = () => { listen(): Promise<void> };
  const connect = load<Connect>('node-redis', 'connect', { createClient: () => ({ duplicate: () => redis }) });
  await expect(connect().listen()).rejects.toThrow('broken');
});

it('the fair lock closes both of its connections', async () => {
  let open = 0;
  const serverAt = () => {
    open += 1;
    return { run: async () => 1, listen: async () => {}, close: () => (open -= 1) };
  };
  const scope = { serverAt, keyPrefix: 'lock:', retryMs: 100, randomUUID: () => 'id' };
  const store = load<{ take(name: string): Promise<unknown>; close(): void }>('single-fair', 'store', scope);
  await store.take('a');
  expect(open).toBe(2);
  store.close();
  expect(open).toBe(0);
});

it('a fair waiter counts as stalled after a long gap between two attempts, but not after a long wait', async () => {
  let clockMs = 0;
  const stalls: unknown[] = [];
  const serverAt = () => ({ run: async (...values: unknown[]) => stalls.push(values.at(-1)), listen: async () => {} });
  async function acquire(name: string, _ttlMs: number, _waitMs: number, take: (name: string) => Promise<unknown>) {
    for (clockMs of [1000, 1400, 1800, 2300, 2400]) await take(name);
  }
  const performance = { now: () => clockMs };
  const scope = { serverAt, acquire, performance, keyPrefix: 'lock:', retryMs: 100, randomUUID: () => 'id' };
  await load<(name: string) => Promise<unknown>>('single-fair', 'acquireInOrder', scope)('a');
  expect(stalls).toEqual(['false', 'false', 'false', 'true', 'false']);
});

describe('Redlock', () => {
  const answers: Record<string, () => Promise<boolean>> = {
    yes: async () => true,
    no: async () => false,
    error: broken,
    silent: () => new Promise(() => {}),
  };

  it.each([
    ['yes yes yes silent silent', 'granted', 0],
    ['error no yes yes yes', 'granted', 0],
    ['yes yes no no no', 'taken', 5],
    ['yes yes no no', 'taken', 4],
    ['yes yes no no error', 'no majority: 2 yes, 2 no', 0],
    ['yes silent error error error', 'no majority: 1 yes, 0 no', 0],
  ])('with the votes "%s" answers "%s"', async (votes, expected, releases) => {
    const release = vi.fn(async () => 1);
    const serverAt = (address: string) => ({ address, take: answers[address.slice(1)], release });
    const env = {
      REDIS_URLS: votes
        .split(' ')
        .map((vote, at) => at + vote)
        .join(),
    };
    const store = load<{ take(): Promise<unknown> }>('redlock', 'store', {
      serverAt,
      process: { env },
      PermanentError: TypeError,
    });
    expect(await store.take().then((grant) => (grant ? 'granted' : 'taken'), String)).toContain(expected);
    expect(release).toHaveBeenCalledTimes(releases);
  });

  it('warns once about a misconfigured server, and again only after it has worked', async () => {
    const emitWarning = vi.fn();
    const rejected = () => Promise.reject(new TypeError('WRONGPASS'));
    let third = broken as () => Promise<boolean>;
    const serverAt = (address: string) => ({ address, take: async () => address !== 'c' || third() });
    const scope = { serverAt, process: { env: { REDIS_URLS: 'a,b,c' }, emitWarning }, PermanentError: TypeError };
    const store = load<{ take(): Promise<unknown> }>('redlock', 'store', scope);
    const warnings: number[] = [];
    for (third of [broken, rejected, rejected, async () => true, rejected]) {
      expect(await store.take()).toEqual({});
      await delay(1);
      warnings.push(emitWarning.mock.calls.length);
    }
    expect(warnings).toEqual([0, 1, 1, 1, 2]);
  });

  it('warns once about a server that grants locks, but refuses to release them', async () => {
    const emitWarning = vi.fn();
    const release = async (address: string) => address !== 'c' || Promise.reject(new TypeError('NOPERM'));
    const serverAt = (address: string) => ({ address, take: async () => true, release: () => release(address) });
    const scope = { serverAt, process: { env: { REDIS_URLS: 'a,b,c' }, emitWarning }, PermanentError: TypeError };
    const store = load<Record<'take' | 'release', () => Promise<unknown>>>('redlock', 'store', scope);
    for (const operation of ['take', 'release', 'take', 'release'] as const)
      await store[operation]().then(() => delay(1));
    expect(emitWarning).toHaveBeenCalledOnce();
  });
});

it('the Sentinel lock does not trust a WAIT that is older than its write', async () => {
  const ends: string[] = [];
  const replicas = [1, 0];
  async function call(command: string, count: string): Promise<unknown> {
    if (command === 'SENTINEL') return ['primary', '1'];
    return count === '0' ? 0 : delay(10).then(() => replicas.shift());
  }
  const server = { call, take: async () => true, release: async () => 1, isBroken: () => false, close() {}, fail() {} };
  const env = { REDIS_SENTINELS: 'sentinel:1', REDIS_MASTER_NAME: 'main' };
  const scope = { serverAt: () => server, process: { env }, PermanentError: TypeError };
  const store = load<{ take(): Promise<unknown> }>('failover-sentinel', 'store', scope);
  async function takeAt(ms: number): Promise<void> {
    await delay(ms);
    const outcome = await store.take().then(
      () => 'granted',
      () => 'refused',
    );
    ends.push(`${Math.round(nowMs())} ${outcome}`);
  }
  await withFakeTimers(async () => {
    await Promise.all([1, 4, 7].map(takeAt));
  });
  expect(ends).toEqual(['11 granted', '21 refused', '21 refused']);
});

describe('the commands of one connection', () => {
  interface Server {
    take(name: string, owner: string, ttlMs: number): Promise<boolean>;
    close(): void;
  }
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  /** Returns a server whose replies the test sends, and the keys of each write to its socket. */
  async function connected() {
    const writes: string[] = [];
    const replies: ((reply: string) => void)[] = [];
    let corked = '';
    const client = {
      ready: Promise.resolve(),
      cork() {},
      destroy() {},
      uncork() {
        if (corked !== '') writes.push(corked);
        corked = '';
      },
      setIfFree(key: string) {
        corked += key.slice(-1);
        return new Promise((resolve) => replies.push(resolve));
      },
    };
    const serverAt = load<(url: string) => Server>('redis-server', 'serverAt', { connect: () => client });
    const server = serverAt('redis://127.0.0.1');
    const take = (name: string) => server.take(name, 'owner', 1000);
    const replyToAll = (): void => replies.splice(0).forEach((reply) => reply('OK'));
    const first = take('0');
    await turn();
    replyToAll();
    await first;
    [writes.length, corked] = [0, ''];
    return { server, take, writes, replyToAll };
  }

  it('go out without delay, also while a reply is due', async () => {
    const { take, writes, replyToAll } = await connected();
    const calls = [take('a'), take('b')];
    await Promise.resolve();
    for (const name of ['c', 'd']) {
      calls.push(take(name));
      await Promise.resolve();
    }
    expect(writes).toEqual(['ab', 'c', 'd']);
    replyToAll();
    await Promise.all(calls);
  });

  it('fail if their reply comes after close()', async () => {
    const { server, take, replyToAll } = await connected();
    const pending = take('a');
    server.close();
    replyToAll();
    await expect(pending).rejects.toThrow('close() was called');
  });
});

it.each([
  ["ERR The user executing the script can't run this command or subcommand script: 1a2b, on @user_script:2.", true],
  ["ERR ACL failure in script: User app has no permissions to run the 'time' command", true],
  ["CROSSSLOT Keys in request don't hash to the same slot", true],
  ['MOVED 3999 127.0.0.1:6381', true],
  ['self-signed certificate', true],
  ['ERR Error running script (call to f_1a2b): @user_script:1: -OOM command not allowed', false],
  ["READONLY You can't write against a read only replica.", false],
  ['BUSY Redis is busy running a script.', false],
  ['LOADING Redis is loading the dataset in memory', false],
  ['ERR max number of clients reached', false],
  ['connect ECONNREFUSED 127.0.0.1:1', false],
])('no retry can fix %j: %s', async (message, isPermanent) => {
  const client = {
    ready: Promise.resolve(),
    setIfFree: () => Promise.reject(new Error(message)),
    cork() {},
    uncork() {},
    destroy() {},
  };
  type ServerAt = (url: string) => { take(name: string): Promise<boolean> };
  const server = load<ServerAt>('redis-server', 'serverAt', { connect: () => client })('redis://127.0.0.1:1');
  const error: unknown = await server.take('a').catch((thrown: unknown) => thrown);
  expect(Object(error).constructor.name).toBe(isPermanent ? 'PermanentError' : 'Error');
});
