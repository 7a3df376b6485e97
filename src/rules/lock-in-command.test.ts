import { expect, it } from 'vitest';
import { planOf } from '../measure/run/testing.js';
import { lockInCommand } from './lock-in-command.js';

it.each([
  ['redlock-v5', 'redlock-v5@profile=default'],
  ['single', 'single'],
  ['./test-data/round-trips/like-single.mjs', './test-data/round-trips/like-single.mjs'],
])('names %s so that a replay finds the same lock', async (strategy, expected) => {
  const { strategies } = await planOf({ strategy, fault: 'pause-acquire' });
  expect(lockInCommand(strategy, strategies[0])).toBe(expected);
});
