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

it('lets a leader with a session lead until it dies or loses its connection', () => {
  const historyOf = (isLeaderElection = true) =>
    new Written({ isLeaderElection, endsWithConnection: true }).holds('A', 10, 100).history;
  const [dead, cut] = [historyOf(), historyOf()];
  dead.deaths.push({ process: 1, atMs: 200 } as never);
  cut.impairments.push({ process: 1, kind: 'connection', fromMs: 200, untilMs: 300 });
  const all = [historyOf(), dead, cut, historyOf(false)];
  expect(all.map((history) => areFollowers(history, [2], 9000))).toEqual([true, false, false, false]);
  expect(areFollowers(historyOf(), [1, 2], 9000)).toBe(false);
});
