import { expect, it } from 'vitest';
import type { KeyChoice } from '../contract/index.js';
import { freeKeySettings, hottestShare, keyChooser, keyNames } from './keys.js';

// With four keys, the weights of Zipf's law are 1, 0.5035, 0.3370 and 0.2535.
// Their shares end at 0.4776, 0.7180 and 0.8789.
it.each<[KeyChoice, number[], number[]]>([
  ['own', [], [2, 2]],
  ['uniform', [0, 0.249, 0.25, 0.999], [0, 0, 1, 3]],
  ['hot', [0.899, 0.9, 0.3, 0.9, 0.999, 0.95, 0.2], [0, 1, 3, 0]],
  ['zipf', [0, 0.477, 0.478, 0.717, 0.719, 0.878, 0.88, 0.999], [0, 0, 1, 1, 2, 2, 3, 3]],
])('the choice "%s" turns the random numbers %j into the keys %j', (choice, draws, keys) => {
  const left = [...draws];
  const nextKey = keyChooser(choice, 4, 2, () => left.shift() ?? NaN);
  expect(keys.map(() => nextKey())).toEqual(keys);
});

it('all clients share a single key', () => expect(keyChooser('own', 1, 2, () => 0.5)()).toBe(0));

it.each<[KeyChoice, number]>([
  ['own', 0.25],
  ['uniform', 0.25],
  ['hot', 0.925],
  ['zipf', 0.4776],
])('with the choice "%s", the most popular of four keys has the share %d', (choice, share) => {
  expect(hottestShare(choice, 4)).toBeCloseTo(share, 4);
});

it('free keys are one for each client of each worker, without work or pauses', () => {
  const settings = freeKeySettings({ workers: 3, contenders: 4 });
  expect(settings).toMatchObject({ keys: 12, keyChoice: 'own', holdMs: 0, thinkMs: 0, extendEveryMs: null });
});

it('the name of a key is the prefix and its number', () => {
  expect([7, 0, 7].map(keyNames('lock:'))).toEqual(['lock:7', 'lock:0', 'lock:7']);
});

it('builds one Zipf table for all clients, and another for another number of keys', () => {
  const before = process.memoryUsage().arrayBuffers;
  const choosers = Array.from({ length: 20 }, (_, client) => keyChooser('zipf', 250_000, client, () => 0.999_999_999));
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(10 * 2e6);
  expect([choosers[19](), keyChooser('zipf', 7, 0, () => 0.999)()]).toEqual([249_999, 6]);
});
