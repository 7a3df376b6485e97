/** Tests locks as people write them, correct ones and ones with common mistakes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { eachCase } from '../base/slow.testing.js';
import { serverUrl } from '../base/lock-file.js';
import { startServer, type TestServer } from '../backends/redis/client/testing.js';
import type { LockTest, StrategyPlan } from '../contract/index.js';
import { testLock } from './lock-test.js';

const onlyMine = (command: string): string =>
  `"return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${command}) or 0"`;
const free = `redis.eval(${onlyMine("'del', KEYS[1]")}, 1, key, token)`;
const renew = `redis.eval(${onlyMine("'pexpire', KEYS[1], ARGV[2]")}, 1, key, token, ttlMs)`;

/** Returns the source of a lock file. `body` is the content of the returned object. */
const lockFile = (body: string, options = '{}'): string => `
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000, ...${options} });
  const shared = randomUUID();
  return { ${body} };
};`;

const take = "(await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK'";
const handles = (acquire = `return ${take} && { key, token };`, release = free, more = ''): string =>
  `async acquire(key, ttlMs) { const token = randomUUID(); ${acquire} },
   async release({ key, token }) { await ${release}; }, ${more}`;
const jobs = (body: string): string =>
  `async withLock(key, ttlMs, job) { const token = randomUUID(); if (!(${take})) return; ${body} }`;
const renewed = (everyMs: string, start = `setInterval(() => ${renew}.catch(() => {}), ${everyMs})`): string =>
  jobs(`const timer = ${start}; try { await job(); } finally { clearInterval(timer); await ${free}; }`);
const fenced = (fence: string): string =>
  handles(`if (!(${take})) return null; return { key, token, fence: ${fence} };`);

let server: TestServer;
const folder = mkdtempSync(join(tmpdir(), 'lockbench-locks-'));
beforeAll(async () => {
  server = await startServer();
});
afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true, force: true });
});

let files = 0;
async function test(source: string): Promise<LockTest> {
  const file = join(folder, `lock-${(files += 1)}.mjs`);
  writeFileSync(file, source);
  const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
  const env: readonly string[] = [];
  const strategy = { file, env, backend: 'redis', library: 'ioredis', client: 'ioredis', topology } as StrategyPlan;
  const { endpoint } = server;
  const result = await testLock({
    strategy,
    endpoints: [endpoint],
    file,
    urls: [serverUrl(endpoint)],
    env: {},
    keyPrefix: `test${files}:`,
    signal: new AbortController().signal,
  });
  expect(result).not.toBeNull();
  return result!;
}

const mistakesIn = ({ findings }: LockTest): readonly string[] =>
  findings.filter(({ isMistake }) => isMistake).map(({ name }) => name);
const notesIn = ({ findings }: LockTest): readonly string[] =>
  findings.filter(({ isMistake }) => !isMistake).map(({ name }) => name);

/** Long, because a lock is tested again if the machine was busy. */
const options = { timeout: 180_000 };

describe('the test of a correct lock', options, () => {
  eachCase(
    0,
    [
      ['that extends its lease', renewed('ttlMs / 3'), true, []],
      [
        'with fencing tokens and a key prefix',
        fenced('await redis.incr(`${key}:fence`)'),
        false,
        ['no-renewal'],
        "{ keyPrefix: 'app:' }",
      ],
      ['with the method extend', handles(undefined, free, `extend: ({ key, token }, ttlMs) => ${renew}`), false, []],
      [
        'that stays for a moment after each job',
        jobs(`try { await job(); } finally { await redis.pexpire(key, 1500); }`),
        false,
        ['no-renewal', 'kept-after-job'],
      ],
      [
        'that needs real time',
        handles(`(await import('node:dgram')).createSocket('udp4').close(); return ${take} && { key, token };`),
        false,
        ['no-stories'],
      ],
      [
        'with a lease of its own',
        handles("return (await redis.set(key, token, 'EX', 30, 'NX')) === 'OK' && { key, token };"),
        false,
        ['fixed-lease'],
      ],
    ] as readonly (readonly [string, string, boolean, readonly string[], string?])[],
    'finds no mistake in a lock %s',
    async (_, body, renews, notes, options = '{}') => {
      const result = await test(lockFile(body, options));
      expect(mistakesIn(result)).toEqual([]);
      expect(result.renews).toBe(renews);
      expect(notesIn(result)).toEqual(expect.arrayContaining([...notes]));
    },
  );
});

describe('the test of a lock with a mistake', options, () => {
  eachCase(
    1,
    [
      [
        ['released-early'],
        jobs(`await Promise.race([job(), new Promise((end) => setTimeout(end, 400))]); await ${free};`),
      ],
      [['job-not-awaited'], jobs(`try { job(); } finally { await ${free}; }`)],
      [['renewal-too-rare'], renewed('120_000')],
      [['renewal-stops'], renewed('0', `setTimeout(() => ${renew}, ttlMs / 2)`)],
      [
        ['wrong-unit', 'fence-expires'],
        handles(`if ((await redis.set(key, token, 'EX', ttlMs, 'NX')) !== 'OK') return null;
          const fence = await redis.incr(key + ':fence');
          await redis.expire(key + ':fence', 5);
          return { key, token, fence };`),
      ],
      [
        ['late-release', 'fence-not-growing'],
        handles(`return ${take} && { key, token, fence: Math.floor(Math.random() * 1e9) };`, 'redis.del(key)'),
      ],
      [
        ['overlap'],
        handles(`if ((await redis.get(key)) === shared) return { key, token: shared };
          return (await redis.set(key, shared, 'PX', ttlMs, 'NX')) === 'OK' && { key, token: shared };`),
      ],
      [
        ['extended-by-others'],
        handles(
          'const isMine = (await redis.setnx(key, token)) === 1; await redis.pexpire(key, ttlMs); return isMine && { key, token };',
        ),
      ],
      [
        ['renewal-goes-on'],
        jobs(
          `setInterval(() => redis.set(key, token, 'PX', ttlMs), ttlMs / 3); try { await job(); } finally { await ${free}; }`,
        ),
      ],
      [
        ['never-released'],
        jobs(`const timer = setInterval(() => ${renew}, ttlMs / 3); await job(); clearInterval(timer); await ${free};`),
      ],
    ] as const,
    'finds %s',
    async (mistakes, body) => {
      expect(mistakesIn(await test(lockFile(body)))).toEqual(expect.arrayContaining([...mistakes]));
    },
  );

  it('is a note if a failed job leaves the lock until its TTL ends', { tags: ['slow'] }, async () => {
    const result = await test(lockFile(jobs(`await job(); await ${free};`)));
    expect(mistakesIn(result)).toEqual([]);
    expect(notesIn(result)).toContain('kept-after-failure');
  });
});

describe('the number of stories', options, () => {
  afterEach(() => vi.unstubAllEnvs());
  const lateExpiry = lockFile(
    handles(
      'if ((await redis.setnx(key, token)) !== 1) return null; await redis.pexpire(key, ttlMs); return { key, token };',
    ),
  );

  eachCase(
    0,
    [
      [undefined, ['story']],
      ['11', []],
    ] as const,
    'decides whether a rare mistake is found: BENCH_STORIES=%s',
    async (text, mistakes) => {
      vi.stubEnv('BENCH_STORIES', text);
      expect(mistakesIn(await test(lateExpiry))).toEqual(mistakes);
    },
  );

  it.each(['0', 'many', '20,5'])('cannot be %s', async (text) => {
    vi.stubEnv('BENCH_STORIES', text);
    await expect(test(lateExpiry)).rejects.toThrow(`BENCH_STORIES: got "${text}", expected a whole number`);
  });
});
