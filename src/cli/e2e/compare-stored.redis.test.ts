import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { historyAnswer } from '../../reports/benchmark/history.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

it('repeats the load of a stored run, but neither its addresses nor its code', async () => {
  const room = makeTempFolder();
  const json = async (words: string, code: number): Promise<Result> => {
    const ended = await bench(`${words} --json`.split(' '), { room }).ended;
    expect(ended.code, ended.err).toBe(code);
    return JSON.parse(ended.out) as Result;
  };
  const git = (words: string): string => execFileSync('git', words.split(' '), { cwd: room, encoding: 'utf8' }).trim();
  const commit = (): string => {
    git('-c user.name=test -c user.email=test@example.com commit -q --allow-empty -m change');
    return git('rev-parse HEAD').slice(0, 7);
  };
  git('init -q');
  const first = commit();
  const stored = await json(
    '--strategy redlock --nodes 3 --duration 1s --warmup 100ms -c 2 --hold 3ms --retry fixed:7ms --client node-redis',
    0,
  );
  const planFile = join(stored.folder!.startsWith('/') ? '' : room, stored.folder!, 'plan.json');
  const plan = JSON.parse(readFileSync(planFile, 'utf8')) as { strategies: object[] };
  const strategies = [{ ...plan.strategies[0], file: '/missing/lock.mjs' }];
  writeFileSync(
    planFile,
    JSON.stringify({ ...plan, strategies, external: { redis: [{ host: '127.0.0.1', port: 1 }] } }),
  );
  const same = await json(`compare --baseline ${stored.folder} --candidate redlock`, 0);
  expect(same.runs[0]).toMatchObject({
    nodes: 3,
    contenders: 2,
    holdMs: 3,
    client: 'node-redis',
    retry: stored.runs[0].retry,
  });

  writeFileSync(join(room, 'night.json'), JSON.stringify(stored));
  await json('compare --baseline night.json --candidate night.json --threshold commandsPerGrant>1', 0);
  await json('compare --baseline night.json --candidate night.json --threshold commandsPerGrant<1', 4);
  const second = commit();
  const worse = await json('compare --baseline night.json --candidate redlock@fanout=sequential', 4);
  expect(worse.baseline!.counts[0]).toMatchObject({ baseline: 1, verdict: 'worse' });

  const both = await json(`compare --baseline night.json --candidate ${worse.folder}`, 4);
  expect(both.baseline).toMatchObject({ answer: { verdict: 'worse' }, counts: worse.baseline?.counts });
  const again = await json(`compare --baseline ${worse.folder} --candidate ${worse.folder}`, 0);
  expect(again.baseline?.answer?.verdict).toBe('no worse');

  const renamed = { ...worse, runs: [{ ...worse.runs[0], strategy: 'redlock' }] };
  expect(historyAnswer([renamed, stored, same])[0]).toMatch(
    new RegExp(`^redlock: at ${second}.* round trips per acquire instead of 1.* was at ${first}`),
  );
});

/** Writes an adapter that runs `before` ahead of each acquire. Without `NX`, it excludes nobody. */
function writeLock(room: string, name: string, { before = '', flags = ", 'NX'" } = {}): void {
  const source = `import { randomUUID } from 'node:crypto';
import Redis from '${import.meta.resolve('ioredis')}';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 });
const release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
export async function withLock(name, ttlMs, job) {
  ${before}
  const token = randomUUID();
  if ((await redis.set(name, token, 'PX', ttlMs${flags})) === null) throw new Error('busy');
  return job().finally(() => redis.eval(release, 1, name, token));
}`;
  writeFileSync(join(room, `${name}.mjs`), source);
}

it('fails for a sleep that the stored run did not have', { tags: ['long'] }, async () => {
  const room = makeTempFolder();
  writeLock(room, 'good');
  writeLock(room, 'slow', { before: 'await new Promise((resolve) => setTimeout(resolve, 50));' });
  const run = (words: string) =>
    bench(`${words} --env REDIS_URL`.split(' '), { room, env: { BENCH_SKIPS_GROWTH: '0' } }).ended;
  const stored = await run('--strategy ./good.mjs --keys 100 --duration 1s --warmup 100ms --json');
  writeFileSync(join(room, 'night.json'), stored.out);
  const { code, out, err } = await run('compare --baseline night.json --candidate ./slow.mjs');
  expect([code, out + err]).toEqual([4, expect.stringContaining('--accept cost.acquire=')]);
});

it('fails for a bug that only the second of two locks has', { tags: ['long'] }, async () => {
  const room = makeTempFolder();
  writeLock(room, 'good');
  writeLock(room, 'open', { flags: '' });
  const words = 'compare --baseline ./good.mjs --candidate ./open.mjs --env REDIS_URL --budget 10s'.split(' ');
  const { code, out, err } = await bench(words, { room }).ended;
  expect([code, out + err]).toEqual([5, expect.stringContaining('new bug [overwrites-lock]')]);
});
