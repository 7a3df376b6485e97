/** Pull requests that keep every count of an uncontended lock, and still must not pass. */
import { execFileSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { root } from '../../package.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const main = { prefix: 'lock:', pollMs: 50, waitMs: 10_000, renews: true };

const lockWith = ({ prefix, pollMs, waitMs, renews }: typeof main): string => `
import { Redis } from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const ifOwner = (call) => \`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(\${call}) end return 0\`;
export async function withLock(name, ttlMs, job) {
  const [key, token, endMs] = ['${prefix}' + name, crypto.randomUUID(), performance.now() + ${waitMs}];
  while (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) {
    if (performance.now() >= endMs) throw new Error('busy');
    await new Promise((resolve) => setTimeout(resolve, ${pollMs}));
  }
  const renew = () => redis.eval(ifOwner("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, ttlMs).catch(() => {});
  const timer = ${renews} && setInterval(renew, ttlMs / 4);
  try {
    return await job();
  } finally {
    clearInterval(timer);
    await redis.eval(ifOwner("'del', KEYS[1]"), 1, key, token).catch(() => {});
  }
}`;

async function compare(change: Partial<typeof main>, ...more: string[]): Promise<AgainstDocument> {
  const room = makeTempFolder();
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...words], { cwd: room });
  symlinkSync(join(root, 'node_modules'), join(room, 'node_modules'));
  writeFileSync(join(room, '.gitignore'), 'node_modules\n');
  writeFileSync(join(room, 'lock.mjs'), lockWith(main));
  // Each second, two requests for one key arrive 10 ms apart, and each job takes 20 ms.
  const rows = Array.from({ length: 20 }, (_, at) => `${1000 * (at >> 1) + 10 * (at % 2) + 1},a,20`);
  writeFileSync(join(room, 'requests.csv'), ['time_ms,key,duration_ms', ...rows].join('\n'));
  for (const words of ['init -qb main', 'add .', 'commit -qm main']) git(...words.split(' '));
  writeFileSync(join(room, 'lock.mjs'), lockWith({ ...main, ...change }));
  const words = 'compare ./lock.mjs --against main --env REDIS_URL --budget 0 --format json'.split(' ');
  const { out, err } = await bench([...words, ...more], { room }).ended;
  expect(out, err).toMatch(/^\{/);
  return JSON.parse(out) as AgainstDocument;
}

const costOf = ({ exact }: AgainstDocument, wanted: string) => exact.costs.find(({ name }) => name === wanted);

it('fails a renamed key, a lost renewal and requests that give up', { timeout: 360_000 }, async () => {
  const document = await compare({ prefix: 'locks:', renews: false, waitMs: 0 }, '--load', 'requests.csv');
  expect([document.exitCode, document.exact.newMistakes.map(({ name }) => name)]).toEqual([
    5,
    ['no-renewal', 'mixed-versions'],
  ]);
  expect(costOf(document, 'cost.gaveUp')).toMatchObject({ baseline: 0, verdict: 'worse' });
  // The old version waits by itself, so lockbench adds no retries to the new one, and every second request fails.
  expect(costOf(document, 'replay.failed')).toMatchObject({ baseline: 0, candidate: 0.5, verdict: 'worse' });
});

it('gives the calculated waits for a longer retry delay', { timeout: 360_000, tags: ['long'] }, async () => {
  const limit = 'replay.wait.p99<100ms';
  const document = await compare({ pollMs: 200 }, '--load', 'requests.csv', '--latency', '2ms', '--threshold', limit);
  // The first request of a pair waits for one round trip, and the second for two and one retry delay.
  const { baseline, candidate, verdict } = costOf(document, 'replay.wait.mean')!;
  expect([Math.round(baseline! / 1000), Math.round(candidate! / 1000), verdict]).toEqual([28, 103, 'worse']);
  expect(document).toMatchObject({
    exitCode: 4,
    exact: { mixedVersions: { whyUntested: null }, thresholds: [{ ok: false }] },
  });
});
