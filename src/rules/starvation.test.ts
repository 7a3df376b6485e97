import { expect, it } from 'vitest';
import { areSharesLuck, countStarved, favoursHolder, type LosingStreak } from './starvation.js';

const streak = (ms: number, acquires: number, handoffs = acquires): LosingStreak => ({ ms, acquires, handoffs });

/** Each case gives a streak at the limit, and streaks that just miss it. The other clients lose for `usualMs`. */
it.each<[string, clients: number, usualMs: number, LosingStreak, LosingStreak[]]>([
  ['singled out', 8, 100, streak(7500, 400), [streak(7499, 400), streak(7500, 399)]],
  ['singled out among unlucky clients', 8, 3000, streak(15_000, 400), [streak(14_999, 400)]],
  ['singled out among 2 clients', 2, 100, streak(7500, 400), [streak(7500, 399)]],
  ['singled out among 20 clients', 20, 100, streak(7500, 1000), [streak(7500, 999)]],
  ['losing without end', 8, 9000, streak(20_000, 8000), [streak(19_999, 8000), streak(20_000, 7999)]],
  ['behind one holder', 5, 100, streak(2000, 100, 1), [streak(1999, 100, 1), streak(2000, 99, 1)]],
  ['behind changing holders', 8, 3000, streak(2000, 400, 99), [streak(2000, 400, 100), streak(2000, 399, 90)]],
  ['behind one holder among 20 clients', 20, 100, streak(2000, 25, 0), [streak(2000, 24, 0)]],
])('a client starves if it is %s', (_, clients, usualMs, enough, tooLittle) => {
  const others = Array.from({ length: clients - 1 }, () => [streak(usualMs, 10)]);
  const counts = [enough, ...tooLittle].map((one) => countStarved([[one], ...others], one.ms));
  expect(counts).toEqual([1, ...tooLittle.map(() => 0)]);
});

it('finds a lock that starves half of its clients', () => {
  const [starving, served] = [[streak(9000, 900)], [streak(100, 10)]];
  expect(countStarved([starving, served, starving, served], 9000)).toBe(2);
});

it('needs lockouts that add up to a third of the time', () => {
  const streaksOf = [[streak(2000, 200, 0), streak(3000, 200, 0), streak(4000, 10)], []];
  expect([15_000, 15_001].map((ms) => countStarved(streaksOf, ms))).toEqual([1, 0]);
});

it.each([
  [5, 0.33, false],
  [5, 0.34, true],
  [4.9, 0, true],
])('an index of 0.5 with %d handoffs per client and a streak of %d of the time is luck: %s', (each, share, isLuck) => {
  expect(areSharesLuck({ jain: 0.5, handoffsPerClient: each, longestStreakShare: share })).toBe(isLuck);
});

it.each([
  [0.86, 75, true],
  [0.84, 75, false],
  [0.77, 7500, true],
])('a share of %d in %d acquires shows that the lock favours its holder: %s', (share, acquires, isFavoured) => {
  expect(favoursHolder(share, acquires)).toBe(isFavoured);
});
