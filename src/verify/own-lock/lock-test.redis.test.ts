/** Tests locks as people write them, correct ones and ones with common bugs. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { startServer, type TestServer } from '../../backends/redis/client/testing.js';
import type { LockTest, StrategyPlan } from '../../contract/index.js';
import { defaultRetry } from '../../contract/plan.js';
import { testLock } from './lock-test.js';

const onlyMine = (command: string): string =>
  `"return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${command}) or 0"`;
const free = `redis.eval(${onlyMine("'del', KEYS[1]")}, 1, key, token)`;
const renew = `redis.eval(${onlyMine("'pexpire', KEYS[1], ARGV[2]")}, 1, key, token, ttlMs)`;

/** Returns the source of a lock file. `body` is the content of the returned object. */
const lockFile = (body: string): string => `
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  return { ${body} };
};`;

const take = "(await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK'";
const handles = (acquire = `return ${take} && { key, token };`, release = free): string =>
  `async acquire(key, ttlMs) { const token = randomUUID(); ${acquire} },
   async release({ key, token }) { await ${release}; },`;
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

afterEach(() => vi.unstubAllEnvs());

let files = 0;
async function test(source: string): Promise<LockTest> {
  const file = join(folder, `lock-${(files += 1)}.mjs`);
  writeFileSync(file, source);
  const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
  const env: readonly string[] = [];
  const strategy = {
    file,
    env,
    backend: 'redis',
    library: 'ioredis',
    client: 'ioredis',
    topology,
    label: 'lock',
    retry: defaultRetry,
    claims: {},
  } as StrategyPlan;
  const { endpoint } = server;
  const result = await testLock({
    strategy,
    endpoints: [endpoint],
    keyPrefix: `test${files}:`,
    signal: new AbortController().signal,
  });
  expect(result).not.toBeNull();
  return result!;
}

const bugsIn = ({ findings }: LockTest): readonly string[] =>
  findings.filter(({ isMistake }) => isMistake).map(({ name }) => name);
const notesIn = ({ findings }: LockTest): readonly string[] =>
  findings.filter(({ isMistake }) => !isMistake).map(({ name }) => name);

const options = { timeout: 180_000 };

describe('the test of a lock in real time', options, () => {
  /** A thread cannot be simulated. */
  const inRealTime = (body: string): Promise<LockTest> =>
    test(`new (await import('node:worker_threads')).Worker('', { eval: true }); ${lockFile(body)}`);

  eachCase(
    [
      long(['that extends its lease', renewed('ttlMs / 3'), true]),
      long(['with fencing tokens', fenced('await redis.incr(`${key}:fence`)'), false]),
    ] as const,
    'finds no bug in a lock %s',
    async (_, body, renews) => {
      const result = await inRealTime(body);
      expect(bugsIn(result)).toEqual([]);
      expect(result).toMatchObject({ renews, coverage: { time: 'real' } });
      expect(notesIn(result)).toContain('no-stories');
    },
  );

  eachCase(
    [
      long(['renewal-stops', renewed('0', `setTimeout(() => ${renew}, ttlMs / 2)`)]),
      long(['late-release', handles(undefined, 'redis.del(key)')]),
    ] as const,
    'finds %s, as in virtual time',
    async (bug, body) => {
      // A busy machine can spoil the one test case of a short search that shows the bug.
      vi.stubEnv('BENCH_STORIES', '');
      expect(bugsIn(await inRealTime(body))).toContain(bug);
      expect(bugsIn(await test(lockFile(body)))).toContain(bug);
    },
  );
});

describe('the test of a lock in virtual time', options, () => {
  eachCase(
    [
      ['job-not-awaited', jobs(`try { job(); } finally { await ${free}; }`)],
      long([
        'released-early',
        jobs(`await Promise.race([job(), new Promise((end) => setTimeout(end, 300))]); await ${free};`),
      ]),
      long([
        'never-released',
        jobs(`const timer = setInterval(() => ${renew}, ttlMs / 3); await job(); clearInterval(timer); await ${free};`),
      ]),
    ] as const,
    'finds %s',
    async (bug, body) => {
      expect(bugsIn(await test(lockFile(body)))).toContain(bug);
    },
  );
});

describe('the number of test cases', options, () => {
  it('is set by BENCH_STORIES', async () => {
    vi.stubEnv('BENCH_STORIES', '12');
    const { coverage } = await test(lockFile(handles()));
    expect(coverage!.singles[0]).toBe(6);
  });

  it.each(['0', 'many', '20,5'])('cannot be %s', async (text) => {
    vi.stubEnv('BENCH_STORIES', text);
    await expect(test(lockFile(handles()))).rejects.toThrow(`BENCH_STORIES: got "${text}", expected a whole number`);
  });
});
