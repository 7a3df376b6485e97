import { expect, it } from 'vitest';
import type { ModuleLock } from '../../../contract/index.js';
import { countInside, findPair, keepAll } from './name-steps.js';
import { jobsVerdictOf, type Pair } from './verdicts.js';

const names = ['1', '2', '3', '4', '5', '6'];

function lockWith(ids: number, connections: number): ModuleLock {
  const held = new Set<number>();
  return {
    acquire: (name) =>
      Promise.resolve(held.size < connections && !held.has(+name % ids) && held.add(+name % ids) && name),
    release: (name) => Promise.resolve(held.delete(Number(name) % ids)),
  };
}

it.each([
  [100, 100, 6, null],
  [100, 3, 3, null],
  [4, 100, 4, ['1', '5']],
])('%i ids and %i connections let %i jobs run at once', async (ids, connections, count, pair) => {
  const lock = lockWith(ids, connections);
  expect([await countInside(lock, names, 40), await findPair(lock, names)]).toEqual([count, pair]);
});

it.each([
  ['lower', 14, 14],
  ['same', 15, 15],
  ['same', 10, 21],
  ['better', 32, 50],
])('21 jobs at once are %s with %i and then %i', (verdict, ...counts) => {
  expect(jobsVerdictOf(counts.map((now): Pair<number> => [21, now]))).toBe(verdict);
});

it.each<[string, ModuleLock, boolean]>([
  ['has room', lockWith(100, 6), true],
  ['refuses a key', lockWith(100, 5), false],
  ['throws', { withLock: () => Promise.reject(new Error('too many clients')) }, false],
  ['waits for a connection', { withLock: () => new Promise(() => {}) }, false],
])('tells whether a lock that %s holds all names', async (_, lock, holdsAll) => {
  expect(await keepAll(lock, names, 40)).toBe(holdsAll);
});
