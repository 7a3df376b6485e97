import { expect, it } from 'vitest';
import { freeKey, latency, result, run, type RunChanges } from '../../reports/benchmark/testing.js';
import { withBaseline } from './count-changes.js';
import { looksTenfoldSlower, tenfoldTimes } from './tenfold.js';
import { throughputChange } from './testing.js';
import type { RunResult } from '../../contract/index.js';

const acquire = (us: number): RunChanges => ({ freeKey: freeKey({ acquireUs: latency(us, 1, 1) }) });
const wait = (mean: number): RunChanges => ({ waitUs: { ...latency(1, 1, 1), mean } });
const quick = { ...acquire(100), ...wait(2000), throughputHz: 1000 };
const slow = { ...acquire(1000), ...wait(20_000), throughputHz: 100 };

it.each<[string, RunChanges, RunChanges, string[]]>([
  ['ten times', quick, slow, ['freeLockUs', 'meanWaitUs', 'throughputHz']],
  ['just below ten times', quick, { ...acquire(999), ...wait(19_999), throughputHz: 101 }, []],
  [
    'too few acquires for a median',
    acquire(100),
    { freeKey: freeKey({ acquireUs: { ...latency(1, 1, 1), p50: null, mean: 1000 } }) },
    ['freeLockUs'],
  ],
  ['a tenth', slow, quick, []],
  ['small differences', { ...acquire(50), ...wait(1000) }, { ...acquire(549), ...wait(10_999) }, []],
  ['times that are missing or zero', { throughputHz: 0 }, { ...acquire(9000), throughputHz: 0 }, []],
  ['longer jobs', quick, { ...slow, holdMs: 777 }, ['freeLockUs']],
  ['another duration', quick, { ...slow, durationMs: 777 }, ['freeLockUs', 'meanWaitUs', 'throughputHz']],
  ['added latency', quick, { ...slow, latencyMs: [20] }, []],
])('finds the tenfold times of two runs with %s', (_, before, now, names) => {
  expect(tenfoldTimes(run('lock', before), run('lock', now))).toEqual(names);
});

it('takes only a tenth of the throughput for a tenfold slowdown', () => {
  const metrics = [-0.901, -0.899, 20].map(throughputChange);
  expect(metrics.map((one) => looksTenfoldSlower([one]))).toEqual([true, false, false]);
  expect(looksTenfoldSlower([{ ...throughputChange(20), name: 'acquireP99' }])).toBe(false);
});

it.each([
  [quick, 0],
  [slow, 6],
])('checks each lock of a stored run for a tenfold slowdown (case %#)', (second, exitCode) => {
  const stored = result([run('a', quick), run('b', quick)]);
  const given = { path: 'old', result: stored, run: stored.runs[0], further: [stored.runs[1]] };
  const now = result([run('a', quick), run('b', second)]);
  expect(withBaseline(now, { ...given, accepted: [], inconclusiveFails: false }).exitCode).toBe(exitCode);
});

it('does not let the cost of watching in a stored run hide a slowdown, or look like a gain', () => {
  const unwatched = (us: number): RunChanges => ({
    isWatched: false,
    freeKey: freeKey({ acquireUs: latency(us, 1, 1), isWatched: false }),
    throughputHz: 100_000 / us,
  });
  const old = run('lock', { ...acquire(200), throughputHz: 500 });
  expect(tenfoldTimes(old, run('lock', unwatched(1000)))).toEqual(['freeLockUs', 'throughputHz']);
  expect(tenfoldTimes(run('lock', unwatched(200)), run('lock', unwatched(1000)))).toEqual([]);
  const slowedIn = (before: RunResult) => {
    const given = { path: 'old', result: result([before]), run: before, accepted: [], inconclusiveFails: false };
    return withBaseline(result([run('lock', unwatched(100))]), given).baseline?.slowed;
  };
  expect(slowedIn(old)).toEqual(expect.arrayContaining(['freeLockUs', 'throughputHz']));
  expect(slowedIn(run('lock', unwatched(200)))).toBeUndefined();
});
