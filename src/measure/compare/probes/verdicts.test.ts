import { expect, it } from 'vitest';
import { grownFunctions, type LineShare } from './profile.js';
import { changeOf, cpuVerdictOf, isProbeAccepted, type Pair, type Readings } from './verdicts.js';

const name = 'cost.wakeUp';
const ms = (before: number, now: number, lateMs = 0): Pair<Readings> => [
  { [name]: { value: 1000 * before } },
  { [name]: { value: 1000 * now, least: 1000 * (now - lateMs) } },
];

it.each<readonly [string, Pair<Readings>, Pair<Readings>, string | undefined]>([
  ['a confirmed factor of five', ms(5, 25), ms(5, 25), 'worse'],
  ['a smaller factor', ms(100, 499), ms(100, 499), 'same'],
  ['a rise below the floor', ms(1, 20), ms(1, 20), 'same'],
  ['a rise that is not confirmed', ms(2, 800), ms(2, 3), 'same'],
  ['a rise and then a fall', ms(2, 800), ms(800, 2), 'same'],
  ['a rise in the second measurement alone', ms(2, 3), ms(2, 800), 'same'],
  ['a rise that a late timer explains', ms(2, 80, 70), ms(2, 80, 70), 'same'],
  ['a repair', ms(800, 2), ms(800, 2), 'better'],
  ['a confirmation that cannot finish', ms(2, 800), [ms(2, 2)[0], { [name]: 'it hung' }], 'unknown'],
  ['locks that do not wait', [{}, {}], [{}, {}], undefined],
])('a probe evaluates %s', (_, first, second, verdict) => {
  expect(changeOf(name, first, second)?.verdict).toBe(verdict);
});

it.each([
  ['cost.wakeUp', 'cost.handOver', true],
  ['cost.wakeUp', 'growth.waiters.idle', true],
  ['cost.wakeUp', 'real-time', true],
  ['cost.wakeUp', 'cost.leaks', false],
  ['cost.manyNames', 'real-time', false],
  ['cost.manyNames', 'cost.manyNames=100', true],
  ['cost.manyNames', 'cost.manyNames=50', false],
  ['cost.manyNames', 'cost.roundTrips=2', false],
] as const)('%s is covered by --accept %s: %s', (probe, accept, isCovered) => {
  expect(isProbeAccepted({ name: probe, candidate: 100 }, { costs: [] }, [accept])).toBe(isCovered);
});

it('a size covers the consequences of the change that raises its cost', () => {
  const costs = [{ name: 'cost.roundTrips', baseline: 1, candidate: 9, verdict: 'worse', isAccepted: true }] as const;
  expect(isProbeAccepted({ name: 'cost.manyNames', candidate: 100 }, { costs }, ['cost.roundTrips=9'])).toBe(true);
});

it.each([
  [200, 200, 1, 'worse'],
  [300, 199, 1, 'higher'],
  [300, 300, 2, 'higher'],
  [120, 120, 1, 'higher'],
  [300, 119, 1, 'same'],
  [80, 80, 1, 'better'],
])('a CPU time of %d and then %d instead of 100, with %d times allowed, is %s', (first, second, allowed, verdict) => {
  const measured = [first, second].map((now) => [100, now] as const);
  expect(cpuVerdictOf(measured, allowed)).toBe(verdict);
});

it('two profiles name the line that has grown, and not the hottest one or one that has moved', () => {
  const at = (line: number, text: string, share: number, of = 'take'): LineShare => ({
    name: of,
    file: 'lock.mjs',
    isInPackage: false,
    line,
    text,
    share,
  });
  const before = { userUs: 60, shares: [at(3, 'send()', 0.75), at(9, 'send()', 0.25, 'free')] };
  const now = { userUs: 100, shares: [at(4, 'send()', 0.45), at(3, 'hash()', 0.4), at(10, 'send()', 0.15, 'free')] };
  expect(grownFunctions(before, now)).toMatchObject([{ name: 'take', line: 3, addedUs: expect.closeTo(40) as number }]);
});
