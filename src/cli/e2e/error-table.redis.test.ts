import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

it("shows a lock's errors in every report, and its log only in the terminal", async () => {
  const lock = fileURLToPath(new URL('../../../../test-data/adapters/noisy.mjs', import.meta.url));
  const out = makeTempFolder();
  const load = '--env REDIS_URL --keys 1 --hold 20ms --warmup 0 --duration 1s'.split(' ');
  const ended = await bench(['--strategy', lock, ...load, '--out', out], { env: { COLUMNS: '100' } }).ended;
  expect(ended.code, ended.err).toBe(0);
  expect(ended.out).toMatch(/\d {2}acquire +Error: KEY is busy for TOKEN, password=\*\*\* +noisy\.mjs:13\n/);
  expect(ended.out).toMatch(/\d {2}- +ERR wrong number of arguments for 'incr' command +server reply\n/);
  expect(ended.out).toMatch(/\d {2}- +customer N has to wait +stderr\n/);
  for (const name of ['summary.json', 'report.md', 'report.html']) {
    const text = readFileSync(join(out, readdirSync(out)[0], name), 'utf8');
    expect(text, name).toContain('KEY is busy for TOKEN');
    expect(text, name).not.toMatch(/has to wait|made-up/);
  }
});
