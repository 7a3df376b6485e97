import { expect, it } from 'vitest';
import type { Measurement, RunResult } from '../../contract/index.js';
import { comparisonsOf } from './ranking.js';

const free: Measurement = { name: 'free', windows: 1, generations: 6, windowMs: 125, settings: {} };

function lock(strategy: string, acquireP50Us: number, throughputHz: number): RunResult {
  const windows = Array.from({ length: 6 }, (_, generation) => ({
    generation,
    throughputHz,
    acquireP50Us: acquireP50Us * (1 + generation / 100),
  }));
  return { strategy, claims: { exclusion: true }, freeKey: { windows } } as unknown as RunResult;
}

it('without contention, the lock that is granted sooner is the fastest, whatever its throughput', () => {
  const [{ fastest, other, ratio }] = comparisonsOf([lock('slow', 2730, 900), lock('quick', 970, 800)], [free]);
  expect([fastest, other]).toEqual(['quick', 'slow']);
  expect(ratio!.estimate).toBeCloseTo(2730 / 970);
  expect(ratio!.low).toBeGreaterThan(2);
});
