import { expect, it } from 'vitest';
import type { WorkerSetResults } from './worker-set.js';
import { noiseOf } from './noise.js';
import { pairOf, setOf } from './steady.testing.js';

const machine = (stealRatio: number | null, pressureRatio: number | null): WorkerSetResults =>
  setOf([], { machine: { stealRatio, pressureRatio } });
const withLocks = (...counts: number[]): WorkerSetResults => setOf(counts.map((locks) => pairOf({}, { locks })));

it('averages the known figures of the machine', () => {
  expect(noiseOf([machine(0.03125, null), machine(null, 0.25), machine(0.09375, 0.75)])).toEqual({
    stealRatio: 0.0625,
    pressureRatio: 0.5,
    baselineVariation: null,
    loopDelayMs: null,
    tooNoisy: [],
  });
});

it('takes the median event loop delay of all rounds that measured one', () => {
  const pairs = [pairOf({ loopDelayMs: 1 }, { loopDelayMs: 9 }), pairOf({ loopDelayMs: null }, { loopDelayMs: 2 })];
  expect(noiseOf([setOf(pairs)]).loopDelayMs).toBe(2);
});

it('does not take an unknown figure for 0', () => {
  const unknown = { stealRatio: null, pressureRatio: null, baselineVariation: null, loopDelayMs: null, tooNoisy: [] };
  expect(noiseOf([machine(null, null)])).toEqual(unknown);
});

it.each<[string, WorkerSetResults[], number | null]>([
  ['the median of each set', [withLocks(200, 1, 9000), withLocks(400), withLocks(600)], 0.5],
  ['two sets', [withLocks(200), withLocks(600)], Math.SQRT1_2],
  ['sets beside an empty one', [withLocks(200), withLocks(), withLocks(400), withLocks(600)], 0.5],
  ['one rate in windows of different length', [withLocks(200), setOf([pairOf({}, { locks: 400, windowMs: 400 })])], 0],
  ['one set', [withLocks(200)], null],
  ['sets without locks', [withLocks(0), withLocks(0)], null],
])('the variation of the baseline for %s', (_, sets, variation) => {
  expect(noiseOf(sets).baselineVariation).toEqual(variation && expect.closeTo(variation, 6));
});

it.each<[string, WorkerSetResults[], WorkerSetResults[], string]>([
  [
    'stolen CPU time',
    [machine(0.1, 0)],
    [machine(0.11, 0)],
    'other virtual machines on the same host used 11.0 % of the CPU time, but at most 10.0 % is allowed. Use another machine, or try again later',
  ],
  [
    'waiting for a core',
    [machine(0, 0.98)],
    [machine(0, 0.99)],
    'the CPU was too busy: processes waited for a CPU core 99.0 % of the time, but at most 98.0 % is allowed. The comparison needs more free cores',
  ],
  [
    'a changing speed',
    [withLocks(4000), withLocks(20_000), withLocks(36_000)],
    [withLocks(3800), withLocks(20_000), withLocks(36_200)],
    'the speed of this machine changed too much: the throughput of the baseline varied by 81.0 %, but at most 80.0 % is allowed. Compare again, or use a quieter machine',
  ],
])('allows %s up to its limit', (_, atLimit, beyond, text) => {
  expect([noiseOf(atLimit).tooNoisy, noiseOf(beyond).tooNoisy]).toEqual([[], [text]]);
});
