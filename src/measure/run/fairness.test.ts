/** From the records of two or three clients to the warnings about fairness. */
import { expect, it } from 'vitest';
import type { RawOptions } from '../../plan/options.js';
import { warningsOf } from '../../reports/benchmark/warnings.js';
import { resultOfRecords, type WrittenRequest } from './records.testing.js';
import { planOf } from './testing.js';

const job = (worker: number, at: number, wait = 1, key = 0): WrittenRequest => ({ worker, at, wait, key, hold: 100 });
const twice = [job(0, 100), job(0, 300)];
const unserved = (at: number, key = 0): WrittenRequest => ({ worker: 1, at, key, wait: 3000, refusal: 'cancelled' });

async function resultOf(rounds: readonly (readonly WrittenRequest[])[], options: RawOptions = {}) {
  const plan = await planOf({ strategy: 'single', workers: 3, contenders: 1, keys: 2, duration: '12s', ...options });
  const written = rounds.map((requests) => ({ ms: 2000, requests }));
  return resultOfRecords(plan, written);
}

it.each<[string, WrittenRequest[], number]>([
  ['waits while another acquires twice', [...twice, unserved(0)], 1],
  ['is served only after the end', [...twice, job(1, 0, 2500)], 1],
  ['gives up at once', [...twice, { worker: 1, at: 320, wait: 1, refusal: 'busy' }], 1],
  ['waits for its turn in a queue', [job(0, 100), job(2, 110, 200), unserved(0)], 0],
  ['asks between the two acquires of another', [...twice, unserved(200)], 0],
  ['asks late, and is served after the end', [...twice, job(1, 1990, 50)], 0],
  ['waits for another key', [...twice, unserved(0, 1)], 0],
  ['is overtaken only after the end', [job(0, 100), job(0, 2100), unserved(0)], 0],
  ['is overtaken, and then acquires the lock', [...twice, job(1, 0, 600)], 0],
  ['never asks', twice, 0],
])('a client that %s', async (_, requests, starved) => {
  expect((await resultOf([requests])).runs[0].fairness.starved).toBe(starved);
});

it('a client starves only if it acquires the lock in no round of its workers', async () => {
  const [lost, won] = [[...twice, unserved(0)], [job(1, 100)]];
  const starvedIn = async (...rounds: WrittenRequest[][]): Promise<number | null> =>
    (await resultOf(rounds, { strategy: 'single,single-fenced' })).runs[0].fairness.starved;
  expect(await starvedIn(lost, lost, won)).toBe(0);
  expect(await starvedIn(lost, twice, twice)).toBe(1);
  // Each set of workers runs three rounds.
  expect(await starvedIn(won, won, won, lost, lost, lost)).toBe(1);
});

it('unequal shares get a warning only if a client was overtaken', async () => {
  const isWarned = async (...requests: WrittenRequest[]): Promise<boolean> =>
    warningsOf(await resultOf([requests])).some(({ text }) => text.includes('shared unevenly'));
  expect(await isWarned(...twice, job(1, 600))).toBe(false);
  expect(await isWarned(...twice, job(1, 0, 600))).toBe(true);
});
