import { expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { round, run } from '../benchmark/testing.js';
import { intervalOf, tiedWith } from './intervals.js';

const runOf = (...rates: number[]): RunResult => ({
  ...run('lock'),
  repeats: rates.map((throughputHz) => ({ ...round(1, 1000), throughputHz })),
});
const boundsOf = (one: RunResult, value: number) => intervalOf(one, value, ({ throughputHz }) => throughputHz).interval;

it('gives steady rounds a narrow interval, and one slow round an interval that has the usual value', () => {
  const [low, high] = boundsOf(runOf(1000, 1000, 1000, 1000, 1000, 1000), 1000)!;
  // Only the assumed deviation between sets of workers is left: 4 % times Student's t for five degrees of freedom.
  expect([low, high]).toEqual([expect.closeTo(902, -1), expect.closeTo(1108, -1)]);
  expect(boundsOf(runOf(1000, 1000, 400, 400, 1000, 1000), 800)![1]).toBeGreaterThan(1000);
  expect(boundsOf(runOf(1000, 1000), 1000)).toBeUndefined();
});

it('calls a value best only if its rounds show that', () => {
  const [best, close, slow] = [runOf(1000, 500, 1000, 1000), runOf(990, 510, 950, 1000), runOf(600, 300, 600, 600)];
  expect(tiedWith(best, [best, close, slow], 'throughput')).toEqual([close]);
  expect(tiedWith(runOf(1000), [runOf(1000), runOf(10)], 'throughput')).toBeNull();
});
