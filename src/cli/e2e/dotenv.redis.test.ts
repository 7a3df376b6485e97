import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

const secret = 'made-up-token-of-the-file';
const lock = `import { Redis } from 'ioredis';
const { NEEDS, LOCK_TTL_MS, PAYMENT_TOKEN } = process.env;
if (NEEDS !== undefined && LOCK_TTL_MS !== NEEDS) throw new Error('the TTL is ' + LOCK_TTL_MS);
console.log('connecting with ' + PAYMENT_TOKEN);
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const script = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
export default {
  async acquire(name, ttlMs) {
    const token = crypto.randomUUID();
    return (await redis.set(name, token, 'PX', ttlMs, 'NX')) === 'OK' ? { name, token } : null;
  },
  release: ({ name, token }) => redis.eval(script, 1, name, token),
};`;

function project(): { readonly room: string } {
  const room = makeTempFolder();
  writeFileSync(join(room, 'lock.mjs'), lock);
  const lines = [
    'LOCK_TTL_MS=700',
    `PAYMENT_TOKEN=${secret}`,
    'REDIS_URL=redis://127.0.0.1:1',
    'NODE_OPTIONS=--require missing',
  ];
  writeFileSync(join(room, '.env'), lines.join('\n'));
  return { room };
}

const ours = ['./lock.mjs', '--env', 'REDIS_URL'];
const short = ['--stories', '0', '--keys', '4', '-d', '300ms', '--warmup', '0', '--workers', '1'];

describe('a project with a .env file', () => {
  it('gets its variables only with --dotenv, also in a repeated plan, and stores no value', async () => {
    const place = project();
    const first = await bench([...ours, ...short, '--dotenv', '.env', '--env', 'NEEDS=700'], place).ended;
    expect(first).toMatchObject({ code: 0, err: expect.stringMatching(/ignores NODE_OPTIONS[^]*those of \.env/) });
    const [folder] = runFolders(place.room);
    const stored = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'))
      .join();
    expect(stored).toMatch(/"dotenv": ?"\.\/\.env"/);
    expect(first.out + first.err + stored).not.toContain(secret);
    const again = await bench(['--plan', folder, '--stories', '0'], place).ended;
    expect(again).toMatchObject({ code: 0, out: expect.stringContaining('ignores NODE_OPTIONS') });
  });

  it('lets --env win over the file in a process and in a simulation', async () => {
    const words = [...ours, '--dotenv', '.env', '--env', 'LOCK_TTL_MS=900', '--env', 'NEEDS=900'];
    expect(await bench([...words, ...short, '--isolate', 'process'], project()).ended).toMatchObject({ code: 0 });
    expect(await bench(['simulate', ...words, '--stories', '3'], project()).ended).toMatchObject({ code: 0 });
  });

  it('is told what its lock runs without, first and in the report', async () => {
    const note = expect.stringContaining('runs without LOCK_TTL_MS and PAYMENT_TOKEN');
    for (const words of [
      [...ours, ...short],
      ['simulate', ...ours, '--stories', '3'],
    ])
      expect(await bench(words, project()).ended).toMatchObject({ code: 0, err: note, out: note });
  });

  it('may not reach the server in the file', async () => {
    const { code, err } = await bench(['./lock.mjs', '--dotenv', '.env', ...short], project()).ended;
    expect([code, err]).toEqual([2, expect.stringContaining('127.0.0.1:1')]);
  });
});
