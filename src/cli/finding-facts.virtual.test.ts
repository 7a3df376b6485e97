/** Changes one part of a correct lock, and checks the facts that the finding tells. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { eachCase } from '../base/slow.testing.js';
import { bench, makeTempFolder, removeTempFolders } from './testing.js';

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
  0,
  [
    [
      'its own extension, and not the command of another client',
      ['=== 1', '!== null'],
      'p1@0+3000:extends-early,p1@500+2000:lock2:extends-early,p2@rival,pause-holder@p1.2+1180',
      /which was not true: eval … 1 the-lock .*? → 0 \(lock\.mjs:9\)/,
    ],
    ['a token that all clients have', ['crypto.randomUUID()', "'worker'"], 'p1@0+1250,p2@rival', /same token: worker/],
    [
      'two keys for one lock',
      ['[name,', '[name + Math.floor(Date.now() / ttlMs),'],
      'p1@700+600,p2@1100+100',
      /because they took different keys for one lock: the-lock\d+ and the-lock\d+/,
    ],
    [
      'the answers in a transaction',
      [/redis(\.set\(.*?\))/, 'redis.multi()$1.exec()'],
      'p1@0+400,p2@100+200',
      /exec → \[nil]/,
    ],
  ] as const,
  'a finding names %s, and no cure',
  async (_, [right, wrong], story, sentence) => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'lock.mjs'), correct.replace(right, wrong));
    const words = ['simulate', './lock.mjs', '--env', 'REDIS_URL', '--story', `ttl=1000,${story}`];
    const { code, out, err } = await bench(words, { room }).ended;
    const text = out.replace(/\s+/g, ' ');
    expect([code, text], err).toEqual([5, expect.stringMatching(sentence)]);
    expect(text).not.toMatch(/these stories pass|Another mistake/);
  },
);
