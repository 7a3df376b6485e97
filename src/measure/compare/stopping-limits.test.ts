/** The limits for an early end, with measurements without noise. */
import { expect, it } from 'vitest';
import type { WorkerSetResults } from './worker-set.js';
import { noisy, pairOf, repeated, setOf, setsOf, type Changes } from './steady.testing.js';
import { earlyEndOf, type EarlyEnd, type StoppingRule } from './stopping.js';

const floors = { throughput: 0.25, p50: 0.25, isStrict: true } as const;
const wide = { floors: { ...floors, throughput: 1.5, p50: 1.5 } };

/** The interval reaches 17 % beyond the estimate after one such set of workers, and 8.7 % after two. */
const sets = (count: number, candidate: Changes = {}, more: Partial<WorkerSetResults> = {}): WorkerSetResults[] =>
  repeated(count, setOf(repeated(4, pairOf(candidate)), more));
const p99 = (baseline: number | null, candidate: number | null): WorkerSetResults[] =>
  sets(1, {}, { acquireP99Us: { baseline, candidate } });

it.each<[string, EarlyEnd | null, WorkerSetResults[], Partial<StoppingRule>]>([
  ['nothing is measured', null, [], {}],
  ['one set of workers is left', 'decided', sets(1), { planned: 2 }],
  ['no set of workers is left', null, sets(2), { planned: 2 }],
  ['the median is 6 % higher', 'decided', sets(1, { acquireP50Us: 424 }), {}],
  ['the median is 8 % higher', null, sets(1, { acquireP50Us: 432 }), {}],
  ['the throughput is 6 % lower', 'decided', sets(1, { locks: 940 }), {}],
  ['the throughput is 8 % lower', null, sets(1, { locks: 920 }), {}],
  [
    'only a skipped median is higher',
    'decided',
    sets(1, { acquireP50Us: 1200 }),
    { floors: { ...floors, skipsMedian: true } },
  ],
  ['only the baseline had two holders', 'decided', [setOf(repeated(4, pairOf({}, { violations: 1 })))], {}],
  ['the p99 is 50 % higher', 'decided', p99(2000, 3000), {}],
  ['the p99 is more than 50 % higher', null, p99(2000, 3001), {}],
  ['the baseline has no p99', 'decided', p99(null, 3001), {}],
  ['the candidate has no p99', 'decided', p99(2000, null), {}],
  ['one set of workers was noisy', null, sets(1, {}, noisy), {}],
  ['two sets of workers were noisy', 'undecidable', sets(2, {}, noisy), {}],
  ['noise would fail the command', null, sets(2, {}, noisy), { inconclusiveFails: true }],
  ['a noisy median is beyond the floor', null, sets(2, { acquireP50Us: 520 }, noisy), {}],
  ['twice the time is ruled out', 'undecidable', sets(2, { acquireP50Us: 720 }, noisy), wide],
  ['twice the time is possible', null, sets(2, { acquireP50Us: 760 }, noisy), wide],
  ['the median is exactly twice as high', null, setsOf(6, { acquireP50Us: 800 }, noisy), { ...wide, planned: 9 }],
  // After 6 sets the interval would end at 1.2 * 1.049, and after 10 sets at 1.2 * 1.038.
  ['the last interval would include the floor', 'undecidable', sets(2, { acquireP50Us: 480 }), {}],
  ['the last interval would exclude the floor', null, sets(2, { acquireP50Us: 480 }), { planned: 10 }],
  ['the median is exactly at the floor', 'undecidable', setsOf(6, { acquireP50Us: 500 }), { planned: 9 }],
])('if %s, the early end is %s', (_, earlyEnd, measured, rule) => {
  expect(earlyEndOf(measured, { planned: 6, floors, seed: 1, inconclusiveFails: false, ...rule })).toBe(earlyEnd);
});
