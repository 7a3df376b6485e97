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
  // A steal time of 20 % in 4 sets averages 13 % over 6 sets, and less than the allowed 10 % over 9.
  ['quiet sets of workers could make up for the noise', null, sets(4, {}, noisy), { planned: 9 }],
  ['no quiet sets of workers can make up for the noise', 'undecidable', sets(4, {}, noisy), {}],
  ['noise would fail the command', null, sets(4, {}, noisy), { inconclusiveFails: true }],
  ['a noisy median is beyond the floor', null, sets(4, { acquireP50Us: 520 }, noisy), {}],
  ['twice the time is ruled out', 'undecidable', sets(4, { acquireP50Us: 720 }, noisy), wide],
  ['twice the time is possible', null, sets(4, { acquireP50Us: 780 }, noisy), wide],
  ['the median is exactly twice as high', null, setsOf(6, { acquireP50Us: 800 }, noisy), { ...wide, planned: 9 }],
  ['the interval includes the floor', null, sets(2, { acquireP50Us: 480 }), {}],
])('if %s, the early end is %s', (_, earlyEnd, measured, rule) => {
  expect(earlyEndOf(measured, { planned: 6, floors, seed: 1, inconclusiveFails: false, ...rule })).toBe(earlyEnd);
});
