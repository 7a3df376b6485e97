import { expect, it } from 'vitest';
import { countOperations, countsOf } from './exact.js';
import { pairOf, setOf } from './steady.testing.js';
import { plan, windowWith } from './testing.js';

it('adds the counts of all windows, and takes the median of the counts for each grant', () => {
  const windows = [
    windowWith(30, { commands: 100, roundTrips: 30, refused: 1, violations: 4, errors: { DOWN: 2 }, unsettled: 7 }),
    windowWith(50, { commands: 450, roundTrips: 75, refused: 2, violations: 5, errors: { DOWN: 3, RESET: 6 } }),
    windowWith(20, { commands: 40, roundTrips: null, unsettled: 1 }),
    windowWith(0, { refused: 10 }),
  ];
  expect(countsOf(windows, true)).toEqual({
    checked: 100,
    grants: 100,
    refused: 13,
    violations: 9,
    errors: { DOWN: 5, RESET: 6 },
    unsettled: 8,
    commandsPerGrant: 3.3333,
    roundTripsPerGrant: 1.25,
  });
});

it.each([
  [2, [1600, 700], false],
  [1, [0, 0], true],
])('with %i clients for one key, checks %j grants of the two sides', (contenders, checked, isComparable) => {
  const sets = [setOf([pairOf({ grants: 300 })]), setOf([pairOf({ grants: 400 }, { grants: 600 })])];
  const { baseline, candidate, comparable } = countOperations(sets, { ...plan, keys: 1, contenders });
  expect([[baseline.checked, candidate.checked], comparable]).toEqual([checked, isComparable]);
});
