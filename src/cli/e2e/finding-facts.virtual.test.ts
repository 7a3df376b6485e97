// @module-tag long
/** Changes one part of a correct lock, and checks the facts that the finding tells. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const correct = `import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const mine = (what) => "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(" + what + ') or 0';
export default {
  async acquire(name, ttlMs) {
    const [key, token] = [name, crypto.randomUUID()];
    return (await redis.set(key, token, 'PX', ttlMs, 'NX')) && { key, token };
  },
  extend: async ({ key, token }, ttlMs) => (await redis.eval(mine("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, ttlMs)) === 1,
  release: ({ key, token }) => redis.eval(mine("'del', KEYS[1]"), 1, key, token),
};`;

eachCase(
  [
    [
      'its own extension, and not the command of another client',
      ['=== 1', '!== null'],
      'p1@0+3000:extends-early,p1@500+2000:lock2:extends-early,p2@rival,pause-holder@p1.2+1180',
      /wrongly told .* another TTL: script\(GET, PEXPIRE\) the-lock .*? → 0 \(lock\.mjs:9\)/,
    ],
    ['a token that all clients have', ['crypto.randomUUID()', "'worker'"], 'p1@0+1250,p2@rival', /same token: <\d>/],
    [
      'two keys for one lock',
      ['[name,', '[name + Math.floor(Date.now() / ttlMs),'],
      'p1@700+600,p2@1100+100',
      /Cause They used different keys for one lock: the-lock<1> and the-lock<2>/,
    ],
    [
      'two keys that a script has taken, with its refusals apart from its grant',
      [
        /\[name,([^]*?)redis\.set\(.*?\)/,
        `[name + Math.floor(Date.now() / ttlMs),$1redis.eval("return redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX') and 1 or 0", 1, key, token, ttlMs)`,
      ],
      'p1@1500+900,p2@1600+100',
      /Cause They used different keys .* → 0 \(\d+ times\).* → 1 line 7 \S+s B starts its job \d/,
    ],
    [
      'a key for each call',
      ['[name,', '[name + crypto.randomUUID(),'],
      'p1@0+400,p2@100+200',
      /They used different keys/,
    ],
    [
      'the answers in a transaction',
      [/redis(\.set\(.*?\))/, 'redis.multi()$1.exec()'],
      'p1@0+400,p2@100+200',
      /EXEC → \[nil]/,
    ],
  ] as const,
  'a finding names %s, and no fix',
  async (_, [right, wrong], testCase, sentence) => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'lock.mjs'), correct.replace(right, wrong));
    const words = ['simulate', './lock.mjs', '--env', 'REDIS_URL', '--story', `ttl=1000,${testCase}`];
    const { code, out, err } = await bench(words, { room }).ended;
    const text = out.replace(/\s+/g, ' ');
    expect([code, text], err).toEqual([5, expect.stringMatching(sentence)]);
    expect(out).toMatch(/^FAIL {2}lock: 1 bug\b/);
    expect(out).not.toMatch(/^ {2}Fix /m);
  },
);

eachCase(
  [
    long([
      'a read before and after the write',
      "!(await redis.get(key)) && (await redis.set(key, token, 'PX', ttlMs)) && (await redis.get(key)) === token",
      /\[overwrites-lock].* Trigger No fault was injected\. Trace/,
    ]),
    [
      'callers that share an attempt',
      "(await (redis[key] ??= redis.set(key, token, 'PX', ttlMs, 'NX').finally(() => delete redis[key])))",
      /Trigger Two callers in one process\. No fault was injected/,
    ],
  ] as const,
  'a finding about %s names no fault that only makes two clients meet',
  async (_, attempt, sentence) => {
    const room = makeTempFolder();
    const lock = correct.replace(/\(await redis\.set\(.*?\)\)/, attempt).replace(/ {2}extend.*\n/, '');
    writeFileSync(join(room, 'lock.mjs'), lock);
    const env = { ...process.env, BENCH_STORIES: undefined };
    const { code, out, err } = await bench(['simulate', './lock.mjs', '--env', 'REDIS_URL'], { room, env }).ended;
    expect([code, out.replace(/\s+/g, ' ')], err).toEqual([5, expect.stringMatching(sentence)]);
    expect(out).toMatch(/^FAIL {2}lock: 1 bug\b/);
  },
);

it('names a lease of years beside the bug, and runs a test case with that TTL', async () => {
  const room = makeTempFolder();
  const take = 'redis.setnx(key, token) && await redis.expire(key, Math.round(Date.now() / 1000))';
  writeFileSync(join(room, 'lock.mjs'), correct.replace(/redis\.set\(.*?\)/, take));
  const testCase = 'ttl=1800000000000,p1@0+400,crash-holder@p1.1';
  const { code, out } = await bench(['simulate', './lock.mjs', '--env', 'REDIS_URL', '--story', testCase], { room })
    .ended;
  expect([code, out.replace(/\s+/g, ' ')]).toEqual([5, expect.stringMatching(/\[never-expires].* after 57 years/)]);
});
