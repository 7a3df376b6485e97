import { describe, expect, it } from 'vitest';
import { at } from '../record/counters.js';
import { controlIndex } from '../record/shared.js';
import { atMs, openRecords, timeout } from './contender.testing.js';
import { Tally } from './tally.js';

describe('a measurement from 100 to 10,100 ms', () => {
  it('includes its start, but not its end', async () => {
    const { tally } = await openRecords();
    expect([99, 100, 10_099, 10_100].map((ms) => tally.inWindow(ms * 1e6))).toEqual([false, true, true, false]);
  });

  it('includes nothing of a worker that is not measured', async () => {
    const { plan, columns, control } = (await openRecords()).context;
    expect(new Tally(plan, columns, control, null, false).inWindow(200e6)).toBe(false);
  });

  it.each([
    { plannedMs: 99, endMs: 10_100, sums: { wait: 10_001 } },
    { plannedMs: 99, endMs: 10_099, sums: {} },
    { plannedMs: 10_100, endMs: 10_200, sums: {} },
  ])('includes the wait of another request only if it lasts throughout: %o', async ({ plannedMs, endMs, sums }) => {
    const { tally, latencySums } = await openRecords();
    tally.acquireEnded(0, plannedMs * 1e6, plannedMs * 1e6, endMs * 1e6, false, true);
    expect(latencySums()).toEqual(sums);
  });

  it('counts a grant for the throughput by its own time, not by that of its request', async () => {
    const { tally, live, counts } = await openRecords();
    tally.granted(0, 99e6, false);
    tally.granted(0, 100e6, false);
    tally.granted(0, 101e6, false);
    tally.granted(0, 10_100e6, true);
    expect([live(), counts()]).toEqual([{ grantsInWindow: 2 }, { grants: 1 }]);
  });

  it('ends early with the last of a fixed number of grants', async () => {
    const { tally, context, live } = await openRecords({ operations: 2 });
    context.control.words[controlIndex.grantsLeft] = 2;
    for (const ms of [50, 200, 300, 400]) tally.granted(0, ms * 1e6, true);
    expect(live()).toEqual({ grantsInWindow: 2 });
    expect([tally.inWindow(299e6), tally.inWindow(300e6)]).toEqual([true, false]);
  });
});

it('adds up requests, waits and grants for each client, by its position in the worker', async () => {
  const { tally, context, latencySums } = await openRecords({ contenders: 2 });
  tally.acquireEnded(5, 200e6, 203e6, 210e6, true, true);
  tally.acquireEnded(5, 300e6, 304e6, 320e6, true, false);
  tally.granted(5, 320e6, true);
  const { requestsOf, waitNsOf, grantsOf } = context.columns;
  expect([...requestsOf]).toEqual([0, 2]);
  expect([...waitNsOf]).toEqual([0, 30e6]);
  expect([...grantsOf]).toEqual([0, 1]);
  expect(latencySums()).toEqual({ service: 23, response: 30, wait: 30, sendDelay: 3 });
});

it('keeps a request that never started in the sample', async () => {
  const { tally, counts, countsWithWarmup, latencySums, outcomes } = await openRecords();
  atMs(900, () => tally.missed(200e6, 0));
  expect(counts()).toEqual({ attempts: 1, cancelled: 1 });
  expect(countsWithWarmup()).toEqual(counts());
  expect(latencySums()).toEqual({ wait: 700, response: 700, sendDelay: 700 });
  expect(outcomes()).toEqual({ open: 1 });
});

it('counts an unknown release by its cause, or else by its code', async () => {
  const { tally, counts } = await openRecords();
  tally.released({ kind: 'unknown', failure: timeout }, true);
  tally.released({ kind: 'unknown', failure: { ...timeout, cause: new TypeError('broken') } }, true);
  expect(counts()).toEqual({ releaseUnknown: 2 });
  expect(tally.errors).toEqual({ TIMEOUT: 1, TypeError: 1 });
});

it('counts errors by name, and keeps each message without its password', async () => {
  const { tally, counts } = await openRecords();
  tally.error('acquire', new TypeError('first'), at.errors, true);
  tally.error('release', new TypeError('second'), null, true);
  tally.error('acquire', 'redis://me:secret@localhost', at.errors, false);
  expect(counts()).toEqual({ errors: 1 });
  expect(tally.errors).toEqual({ TypeError: 2, Error: 1 });
  expect(tally.errorLog.table().kinds.map(({ during, message }) => `${during} ${message}`)).toEqual([
    'acquire TypeError: first',
    'release TypeError: second',
    'acquire redis://me:***@localhost',
  ]);
});

it('counts each client that hangs', async () => {
  const { tally } = await openRecords();
  tally.hung(3, 5000);
  expect(tally.errors).toEqual({ HUNG: 3 });
  expect(tally.remarks.get('HUNG')).toMatch(/^3 clients could not finish.* 5 s /);
});
