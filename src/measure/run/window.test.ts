import { expect, it } from 'vitest';
import { mergeHistograms } from '../record/round.js';
import { UncontendedResults, type MeasuredWindow } from './window.js';

const windowWith = (locks: number, standstillMs = 0): MeasuredWindow => ({
  standstillMs,
  costs: { acquireRoundTrips: 1, clientCpuUs: null, busiestServerCpuUs: null },
  histograms: mergeHistograms([]),
  cycles: new Float64Array(),
  result: {
    windowMs: 1000,
    locks,
    acquireP50Us: null,
    grants: locks,
    refused: 0,
    errors: {},
    nodeFailures: [],
    commands: 0,
    roundTrips: 0,
    violations: 0,
    unsettled: 0,
  },
});

it.each([
  [
    'leaves out measurements during which the machine was paused',
    [windowWith(3, 900), windowWith(10), windowWith(4, 800)],
    [10],
    0,
  ],
  ['keeps the others in their order', [windowWith(10), windowWith(4, 800), windowWith(11)], [10, 11], 0],
  ['says so if all measurements were disturbed', [windowWith(3, 900), windowWith(4, 800)], [3, 4], 900],
])('%s', (_, windows, locks, standstillMs) => {
  const results = new UncontendedResults();
  windows.forEach((window, at) => results.add(at, window, []));
  expect(results.windows.map(({ result }) => result.locks)).toEqual(locks);
  expect(results.standstillMs).toBe(standstillMs);
});
