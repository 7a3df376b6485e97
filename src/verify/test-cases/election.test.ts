import { expect, it } from 'vitest';
import { areFollowers } from './election.js';
import { Written } from './written.testing.js';

const led = (isLeaderElection = true): Written => new Written({ isLeaderElection }).holds('A', 10, 100);

it.each([
  ['another process', led().extends('A', 500), [2], 600, true],
  ["the leader's process", led().extends('A', 500), [1, 2], 600, false],
  ['a process after the lease', led().extends('A', 500), [2], 1600, false],
  ['a process before any renewal', led(), [2], 600, false],
  ['a process that renews for the leader', led().extends('B', 500, 'A'), [2], 600, false],
  ['a process without a declared election', led(false).extends('A', 500), [2], 600, false],
])('decides whether %s only follows a leader', (_, { history }, waiting, atMs, expected) => {
  expect(areFollowers(history, waiting, atMs)).toBe(expected);
});
