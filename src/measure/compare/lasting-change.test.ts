import { expect, it } from 'vitest';
import { lastingChanges } from './lasting-change.js';

const flat = (runs: number, value: number): number[] =>
  Array.from({ length: runs }, (_, at) => value * (1 + (at % 3) / 100));
const placesOf = (...parts: (number | number[])[]): string[] =>
  lastingChanges(parts.flat()).map(({ shape, from, to }) => `${shape} ${from}..${to}`);

it('places a step up or down at its first run, despite outliers', () => {
  expect(lastingChanges([...flat(7, 100), ...flat(5, 130)])).toEqual([
    { shape: 'step', from: 6, to: 7, before: [0, 7], after: [7, 12] },
  ]);
  expect(placesOf(flat(3, 200), 900, flat(4, 200), flat(4, 100), 700, flat(3, 100))).toEqual(['step 7..8']);
});

it('gives a range for a step next to a run that fits both levels', () => {
  expect(placesOf(flat(6, 100), 141, flat(6, 200))).toEqual(['step 5..7']);
});

it('finds a drift of which no single step is large', () => {
  const rising = Array.from({ length: 15 }, (_, at) => 100 * 1.05 ** at);
  expect(placesOf(rising)).toEqual(['drift 0..14']);
  expect(placesOf(Array<number>(6).fill(100), rising, Array<number>(6).fill(rising[14]))).toEqual(['drift 6..20']);
});

it('finds a recent regression after an old improvement, and the reverse', () => {
  expect(lastingChanges([...flat(30, 200), ...flat(30, 100), ...flat(5, 200)])).toMatchObject([
    { to: 30, before: [0, 30], after: [30, 60] },
    { to: 60, before: [30, 60], after: [60, 65] },
  ]);
  expect(lastingChanges([...flat(6, 70), ...flat(20, 100), ...flat(30, 900)])).toMatchObject([
    { to: 6, before: [0, 6], after: [6, 26] },
    { to: 26, before: [6, 26], after: [26, 56] },
  ]);
});

it.each<[string, ...(number | number[])[]]>([
  ['too few runs', flat(4, 100), flat(5, 300)],
  ['a small step', flat(10, 100), flat(10, 120)],
  ['four slow runs at the end', flat(16, 100), flat(4, 200)],
  ['a slow phase that has ended', flat(8, 100), flat(8, 200), flat(3, 100)],
  ['slow runs with a fast one among them', flat(10, 100), flat(4, 200), 100, flat(3, 200)],
  ['a step that is small compared with the noise', [90, 110, 90, 110, 90, 110, 130, 155, 130, 155, 130, 155]],
])('finds nothing in %s', (_, ...parts) => expect(placesOf(...parts)).toEqual([]));

it('places a step exactly, and finds a drift, in a year of runs', () => {
  expect(placesOf(flat(353, 100), flat(12, 150))).toEqual(['step 352..353']);
  expect(placesOf(Array.from({ length: 365 }, (_, at) => 100 * 1.002 ** at))).toEqual(['drift 0..364']);
});

it('finds a very large step, even if one run after it is much less slow than the others', () => {
  expect(placesOf(flat(10, 100), flat(3, 6000), 300, flat(3, 6000))).toEqual(['step 9..10']);
});
