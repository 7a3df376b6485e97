import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { rowFlags, type GrantRows } from '../../contract/index.js';
import { csvTableOf } from '../../reports/benchmark/columns.js';
import { contentionTables } from '../../reports/benchmark/contention.js';
import { resultOfRecords } from './records.testing.js';
import { planOf } from './testing.js';
import { combineBreakdowns, WaitSplitter, type SplitLimits } from './wait-breakdown.js';

/** Times in microseconds. */
type Job = readonly [asked: number, enter: number, leave: number, key?: number];

function split(jobs: readonly Job[], limits?: SplitLimits) {
  const splitter = new WaitSplitter({ count: jobs.length, keys: 2 }, 8, limits);
  splitter.rows({
    count: jobs.length,
    key: Uint32Array.from(jobs, ([, , , key = 0]) => key),
    enterNs: Float64Array.from(jobs, ([, enter]) => 1000 * enter),
    leaveNs: Float64Array.from(jobs, ([, , leave]) => 1000 * leave),
    acquireUs: Uint32Array.from(jobs, ([asked, enter]) => enter - asked),
    sendDelayUs: Uint32Array.from(jobs, () => 7),
    flags: Uint16Array.from(jobs, () => rowFlags.measured),
  } as Partial<GrantRows> as GrantRows);
  return splitter.result();
}

/** Classifies each microsecond of each wait on its own. */
function bruteForce(jobs: readonly Job[]) {
  const parts = { queuedUs: 0, overtakenUs: 0, noJobUs: 0 };
  for (const [asked, acquired, , key] of jobs)
    for (let us = asked; us < acquired; us += 1) {
      const running = jobs.find(([, enter, leave, other]) => other === key && enter <= us && us < leave);
      if (running === undefined) parts.noJobUs += 1;
      else parts[running[0] <= asked ? 'queuedUs' : 'overtakenUs'] += 1;
    }
  return Object.fromEntries(Object.entries(parts).map(([part, us]) => [part, expect.closeTo(us / jobs.length, 6)]));
}

it('agrees with a brute-force count, also if holders overlap', async () => {
  const job = fc
    .tuple(fc.nat(100), fc.nat(60), fc.nat(30), fc.nat(1))
    .map(([asked, wait, hold, key]): Job => [asked, asked + wait, asked + wait + hold, key]);
  const property = fc.property(fc.array(job, { minLength: 1, maxLength: 12 }), (jobs) => {
    const sorted = jobs.toSorted((one, other) => one[1] - other[1]);
    expect(split(sorted)).toEqual({ ...bruteForce(sorted), notSentUs: 7, requests: jobs.length });
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

/** A fair queue of 8 clients, with jobs of 40 us and handoffs of 10 us. */
const queue = Array.from({ length: 5000 }, (_, at): Job => [50 * at - 360, 50 * at, 50 * at + 40]);

it('finds 7 jobs and 8 handoffs in each wait of a fair queue, from a sample and with a small buffer', () => {
  const parts = split(queue, { jobs: 8, visits: 4000 });
  expect(parts).toMatchObject({
    queuedUs: expect.closeTo(280, -0.5),
    overtakenUs: 0,
    noJobUs: expect.closeTo(80, -0.5),
  });
});

it('has no result if the waits reach back beyond the buffer, or if a round has none', () => {
  expect(split(queue, { jobs: 6, visits: Infinity })).toBeNull();
  expect(combineBreakdowns([split(queue) ?? undefined, undefined])).toBeNull();
});

it('weights rounds by their successful requests, and gives the others a part of their own', async () => {
  const contended = [
    { worker: 0, at: -10, wait: 0, hold: 22 },
    { worker: 1, at: 0, wait: 30 },
    { worker: 0, at: 20, wait: 1, hold: 6 },
    { worker: 0, at: 50, wait: 900, refusal: 'busy' as const },
  ];
  const rounds = [contended, [{ worker: 0, at: 0, wait: 2 }]].map((requests) => ({ ms: 1000, requests }));
  const result = await resultOfRecords(await planOf({ strategy: 'single', workers: '2', contenders: '1' }), rounds);
  expect(result.runs[0].waitBreakdown).toEqual({
    requests: 3,
    queuedUs: 4000,
    overtakenUs: 2000,
    noJobUs: 5000,
    notSentUs: 0,
  });
  expect(contentionTables(result.runs)[0].remarks.at(-1)).toContain('other: requests that failed');
  const { columns, rows } = csvTableOf(result);
  expect(rows[0].slice(columns.indexOf('waitQueuedUs')).slice(0, 4)).toEqual([4000, 2000, 5000, 0]);
});
