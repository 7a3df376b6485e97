import { expect, it } from 'vitest';
import { emptyHistogram, exactSumNs, recordNs } from '../record/histogram.js';
import { liveIndex, type WorkerColumns } from '../record/shared.js';
import { machineRounds } from './machine-results.js';

function histogramOf(ns: number): Float64Array {
  const histogram = emptyHistogram();
  recordNs(histogram, ns);
  return histogram;
}

it('adds up the workers of each machine, and counts a wait from the scheduled start', () => {
  const workers = [1, 2, 3, 4].map((factor) => ({
    live: { [liveIndex.grantsInWindow]: factor },
    histograms: {
      acquire: histogramOf(factor * 1000),
      service: histogramOf(factor * 10_000),
      response: histogramOf(factor * 100_000),
    },
  }));
  const machines = machineRounds({ machines: 2 }, workers as unknown as WorkerColumns[]);
  expect(machines.map(({ grants, acquire, wait }) => [grants, exactSumNs(acquire), exactSumNs(wait)])).toEqual([
    [3, 3000, 300_000],
    [7, 7000, 700_000],
  ]);
});
