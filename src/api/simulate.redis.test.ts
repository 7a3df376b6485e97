/** Tests that a search for bugs never passes without having searched. */
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import type { Simulation } from '../contract/index.js';
import { simulateLock, type SimulateOptions } from './simulate.js';
import { bench, removeTempFolders } from '../cli/testing.js';

afterEach(() => void vi.useRealTimers());
afterAll(removeTempFolders);

it.each<readonly [unknown, string]>([
  [{ stories: 0 }, 'expected a whole number from 1'],
  [{ stories: NaN }, 'expected a whole number from 1'],
  [{ faults: 'restart' }, 'Did you mean "fault"?'],
  ['REDIS_URL', 'must be an object'],
])('simulate() rejects the options %j', async (options, message) => {
  await expect(simulateLock('single', options as SimulateOptions)).rejects.toThrow(message);
});

it('simulate() takes a URL, and works with fake timers', async () => {
  vi.useFakeTimers();
  const { isBroken } = await simulateLock(new URL('../../../docs/del-lock.mjs', import.meta.url), { stories: 22 });
  expect(isBroken).toBe(true);
});

it('refuses a list of locks, because it would test only the first', async () => {
  const { code, err } = await bench(['simulate', 'single,single-del']).ended;
  expect([code, err]).toEqual([2, expect.stringContaining('tests one lock')]);
});

it('runs test cases also if loading takes longer than --for', { tags: ['long'] }, async () => {
  const slowStart = 'data:text/javascript,Atomics.wait(new%20Int32Array(new%20SharedArrayBuffer(4)),0,0,1100)';
  const env = { NODE_OPTIONS: `--import=${slowStart}` };
  const { out, err } = await bench(['simulate', 'single', '--for', '1s', '--format', 'json'], { env }).ended;
  expect((JSON.parse(out) as Simulation).stories, err).toBeGreaterThan(0);
});
