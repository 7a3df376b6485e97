/** `--stories 0` from the command line to the verdict. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Result } from '../contract/index.js';
import { root } from '../package.testing.js';
import { bench, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

const load = '--keys 1 --workers 1 --contenders 2 --duration 200ms --warmup 0 --json';
const words = [join(root, 'docs/lock.mjs'), '--env', 'REDIS_URL', '--stories', '0', ...load.split(' ')];

it('runs only the base cases before a benchmark, and their bugs still fail', async () => {
  const { code, out, err } = await bench(words).ended;
  expect(code, err).toBe(5);
  expect((JSON.parse(out) as Result).runs[0].lockTest).toMatchObject({ isUnsearched: true, isSearchSkipped: true });
  expect(err).toContain('running the base cases');
  expect(err).not.toContain('--stories 0 skips');
});

it('skips the search before a parameter sweep too', async () => {
  const sweep = bench([...words, '--hold', '1ms,2ms']);
  await sweep.says(/running the base cases|injecting faults/);
  sweep.kill('SIGINT');
  const { err } = await sweep.ended;
  expect(err).toContain('running the base cases');
  expect(err).not.toContain('injecting faults');
});
