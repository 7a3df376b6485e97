import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { bench, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const lock = fileURLToPath(new URL('../../../../test-data/adapters/newer-commands.mjs', import.meta.url));
const simulate = (env = {}) => bench(['simulate', lock, '--env', 'REDIS_URL', '--stories', '22'], { env }).ended;

it('a lock that needs a newer server has no bug, and ends with exit code 3', async () => {
  const { code, err } = await simulate();
  expect(err).toMatch(/uses DEL\w+, which (Redis|Valkey) \d[^]*BENCH_REDIS_SERVER/);
  expect(code).toBe(3);
});

it('a lock that falls back to a script passes', async () => {
  const { code, out } = await simulate({ FALLBACK: '1' });
  expect(code, out).toBe(0);
});
