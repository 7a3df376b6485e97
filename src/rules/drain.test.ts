import { expect, it } from 'vitest';
import { planOf } from '../measure/run/testing.js';
import { drainOf } from './drain.js';

it.each([
  [{}, 'hot', 2000],
  [{ threshold: 'failed<1%' }, 'hot', 6000],
  [{ threshold: 'failed<1%' }, 'late', 2000],
  [{ keys: '1' }, 'chosen', 6000],
  [{ keys: '1', wait: '0' }, 'chosen', 2000],
  [{ keys: '1', wait: '100s' }, 'chosen', 30_000],
  [{ fault: 'kill', threshold: 'failed<1%' }, 'chosen', 2000],
] as const)('with %o, the phase %s drains for up to %i ms, and compare for 2 s', async (options, phase, ms) => {
  const plan = await planOf({ strategy: 'single', ...options });
  expect(drainOf(plan, phase).limitMs).toBe(ms);
  expect(drainOf(plan, phase, true)).toEqual({ limitMs: 2000, includesWarmup: false });
});

it.each([
  [{}, 'hot', false],
  [{ threshold: 'failed<1%' }, 'hot', true],
  [{ keys: '1' }, 'chosen', true],
  [{ fault: 'kill' }, 'chosen', false],
] as const)(
  'with %o, the drain of the phase %s waits for requests from the warm-up: %s',
  async (options, phase, does) => {
    expect(drainOf(await planOf({ strategy: 'single', ...options }), phase).includesWarmup).toBe(does);
  },
);
