import { expect, it } from 'vitest';
import type { CallFigures, CallsLoad } from '../../../contract/index.js';
import { csvRowsOf, linesOf, remarksOf, textsOf } from '../../../reports/shared/lines.testing.js';
import type { Page } from '../../../reports/shared/page.js';
import { advisory, call, key, lock, shop } from './call-figures.testing.js';
import { runPage } from '../../../reports/benchmark/page.js';
import {
  failed,
  fault,
  latency,
  nothingMeasured,
  passed,
  point,
  result,
  undecided,
  type RunChanges,
} from '../../../reports/benchmark/testing.js';
import { appReport } from './app-page.js';

const pageOf = (more: Partial<CallsLoad>, changes: RunChanges = {}): Page =>
  runPage(result([shop(more, changes)]), { appReport });

it('puts each figure into its own cell, and weighs the parts by the number of calls', () => {
  const pay = call('pay', { lockWait: 2000, poolWait: 400, database: 3000, rest: 600 });
  const list = call('list', { holding: null, database: 8000 }, { timeUs: latency(7000, null, 15_000, 500) });
  const page = pageOf(
    { calls: [pay, list], locks: [lock, advisory], hottestKeys: [key], leftOut: ['TLS was not read'] },
    { verdicts: [passed('check')] },
  );
  expect(page.blocks.flatMap(linesOf)).toEqual([
    'call | calls | p50 | p99 | max | lock wait | pool wait | lock held | other queries | other | errors',
    'pay | 1,000 | 11.0ms | 47.0ms | 90.0ms | 2.00ms | 400us | 10.0ms | 3.00ms | 600us | 0',
    'list | 500 | 7.00ms | - | 15.0ms | 0us | 0us | - | 8.00ms | 0us | 0',
    'lock | acquires | held p50 | held p99 | held max | TTL | held past the TTL | renewals',
    'order:* | 1,000 | 10.0ms | 24.0ms | 61.0ms | 5s | 0 | 13',
    'advisory * | 1,000 | 10.0ms | 24.0ms | 61.0ms | - | - | -',
    'hottest key | share of calls | share of lock wait | time held | capacity calls/s',
    'order:7 | 40 % | 80 % | 90 % | 100',
  ]);
  expect(page.blocks.flatMap(remarksOf)).toEqual([
    expect.stringContaining('are means'),
    expect.stringContaining('scheduled start'),
  ]);
  // All calls take 20 s: 10 s under a lock, 3 + 4 s in other queries, and 2 s before a lock.
  expect(textsOf(page)).toEqual([
    'shop: 300 calls per second succeeded. Call duration: p50 8.12ms, p99 41.2ms. Time spent: 50 % holding a lock, 35 % in other queries and 10 % waiting for a lock.',
    'TLS was not read.',
    'Your check() passed after the load test.',
  ]);
  expect(page).toMatchObject({ subject: { noun: 'app' }, suites: [{ summary: '300 calls per second, p99 41.2ms' }] });
  expect(page.intro.slice(1)).toEqual([
    '16 clients in 4 threads made calls with 1 id for 10.0s. The think time between two calls was 10ms.',
  ]);
  expect(csvRowsOf(page)[0]).toMatchObject({
    grants: 3000,
    ttlMs: null,
    refusedBusy: null,
    backlogPeak: null,
    orphansLongestMs: null,
  });
});

it('shows the maximum instead of a percentile with too few samples', () => {
  const few = latency(7000, null, 15_000, 30);
  const page = pageOf(
    { calls: [call('pay', {}, { responseUs: few, unfinished: 1 })], locks: [{ ...lock, holdUs: few }] },
    { waitUs: few, grantsInWindow: 2600 },
  );
  expect(page.blocks.map((block) => linesOf(block)[0])).toEqual([
    expect.stringContaining('p50 | max'),
    expect.stringContaining('held p50 | held max'),
  ]);
  expect(page.answer[0]).toContain('. 400 more finished after the run. Call duration: p50 7.00ms, max 15.0ms.');
  expect(remarksOf(page.blocks[0])[2]).toContain('all unfinished calls');
});

const waiting = (lockWait: number, poolWait: number, more = {}) => ({
  calls: [call('pay', { lockWait, poolWait }, more)],
});
const sessions = { inUse: 8, blocked: 3, statement: 'UPDATE stock' };
const throws = (name: string, errors: number): CallFigures => call(name, {}, { errors, firstError: 'boom' });

it.each<[string, Partial<CallsLoad>, ...string[]]>([
  [
    'a long job',
    { locks: [{ ...lock, overruns: 4, longestOverrunUs: 7e6 }] },
    'shop: 4 of 1,000 calls held order:* for longer than its TTL of 5s. The longest took 7.00s',
  ],
  [
    'missing releases',
    { locks: [lock, { ...lock, ttlMs: null }, advisory].map((one) => ({ ...one, unreleased: 6 })) },
    '6 of 1,000 calls ended without releasing order:*. The key stays until its TTL of 5s',
    'stays forever',
    'pg_advisory_unlock returned false',
  ],
  // 40 % of the calls have 80 % of the waiting, which is twice the average.
  [
    'a hot key',
    { ...waiting(2500, 0), hottestKeys: [key] },
    'the key order:7 is hot: 40 % of calls requested it, and it was held for 90 % of the time. These calls waited 5.00ms for it on average. One key can serve at most 100 calls',
  ],
  ['a key that refuses calls', { ...waiting(0, 0, { refused: 100 }), hottestKeys: [key] }, 'is hot'],
  ['a busy key with short waits', { ...waiting(2400, 0, { refused: 99 }), hottestKeys: [key] }],
  [
    'a free or shared key',
    {
      ...waiting(9000, 0),
      hottestKeys: [
        { ...key, busyRatio: 0.49 },
        { ...key, mostHz: null },
      ],
    },
  ],
  [
    'a small pool',
    waiting(0, 2500),
    'the pg pool (2 connections in each worker) is too small for this load: calls spent 20 % of their time waiting for a connection.',
  ],
  ['short waits for the pool', waiting(0, 2400)],
  [
    'holders that wait for the pool',
    { ...waiting(60_000, 30_000), locks: [{ ...lock, holdUs: latency(40_000, null, 1, 1000) }], hottestKeys: [key] },
    'calls spent 75 % of their lock hold time waiting',
  ],
  [
    'a pool behind a hot key',
    { ...waiting(20_000, 10_000), hottestKeys: [key], pool: { library: 'pg', size: null } },
    'is hot',
    'in addition, calls spent 25 % of their time waiting for a connection from the pg pool.',
  ],
  ['a hot key behind a pool', { ...waiting(0, 10_000), hottestKeys: [key] }, 'too small', 'the key order:7 is hot'],
  [
    'a hot row',
    { ...waiting(0, 10_000), sessions, hottestKeys: [{ ...key, server: 'postgres' }] },
    'is hot',
    'in addition',
  ],
  [
    'blocked statements',
    { ...waiting(0, 10_000), sessions, locks: [advisory] },
    '3.0 of 8.0 connections in use waited for a lock, most often in "UPDATE stock"',
    'in addition',
  ],
  ['few blocked statements', { sessions: { ...sessions, blocked: 2.3 } }],
  [
    'a deadlock on the pool',
    { ...waiting(0, 10_000, { unfinished: 3 }), sessions, locks: [lock, advisory] },
    'is exhausted',
    'calls wait for each other',
  ],
])('names the problems of an app with %s', (_, load, ...texts) => {
  expect(textsOf(pageOf(load)).slice(0, -1)).toEqual(texts.map((text): unknown => expect.stringContaining(text)));
});

it('lists the errors of each call in the table of errors, the most frequent first', () => {
  const { blocks } = pageOf({ calls: [throws('a', 1), throws('b', 9)] });
  expect(blocks.find((block) => block.kind === 'table' && block.label === 'count')).toMatchObject({
    rows: [{ label: '9' }, { label: '1' }],
    columns: [{ cells: [{ text: 'b' }, { text: 'a' }] }, { cells: [{ text: 'boom' }, { text: 'boom' }] }, {}],
  });
});

it('puts a failed check first', () => {
  const verdicts = [undecided('check-ran', 'the check hung'), failed('check', 1, ['stock is -1.'])];
  expect(textsOf(pageOf({}, { verdicts, cancelled: 1, attempts: 3001 })).slice(0, -1)).toEqual([
    'shop: your check() failed after the load test: stock is -1.',
    'shop: the check hung.',
    'shop: of 3,001 calls, 3,000 succeeded and 1 was unfinished at the end of the run.',
  ]);
});

it('gives no speed without a call', () => {
  const load = { calls: [call('pay', {}, { timeUs: nothingMeasured })] };
  expect(textsOf(pageOf(load))).toEqual(['shop: no call was measured. Use a longer --duration.']);
  const crashed = (grants: number): string => textsOf(pageOf(load, { incidents: ['it crashed'], grants }))[0];
  expect(crashed(0)).toMatch(/no call was measured.* warnings below/);
  expect(crashed(85)).toContain('85 of its calls succeeded, but no worker reported their details');
});

it('names only the calls that a fault has hit, and draws the slowest first', () => {
  const hit = (name: string, maxUs: number, more = {}): CallFigures =>
    call(
      name,
      {},
      {
        series: [point(1), point(2), point(3, { maxUs, ...more }), point(4, { maxUs: 9e6 })],
        requests: { asked: 4, succeeded: 4, gaveUp: 0, failed: 0, open: 0 },
        responseUs: latency(maxUs, null, maxUs),
      },
    );
  const cut = fault({
    servers: [],
    startedMs: 2000,
    healedMs: 2900,
    medianUs: { before: 900, during: 50, after: null },
    failedShare: { before: 0, during: 0.6, after: 0 },
  });
  const page = pageOf(
    { calls: [hit('list', 3000), hit('pay', 3100), hit('ship', 500, { gaveUp: 2, failed: 3, open: 4 })] },
    { faults: [cut], series: [1, 2, 3, 4].map((second) => point(second)) },
  );
  expect(page.answer[0]).toBe(
    'shop: the fault cut ran from 2.00s to 2.90s, and in that time calls of pay took up to 3.10ms (before it: 1.00ms); calls of ship took up to 500us or longer (before it: 1.00ms), and 2 gave up waiting for a lock, 3 failed and 4 were unfinished at the end of the run. The median call duration was 900us before it. Of the finished calls, 60.0 % failed during it.',
  );
  expect(page.overTime).toMatchObject([
    { label: 'pay', subject: { noun: 'app' } },
    { label: 'list' },
    { label: 'ship' },
  ]);
});

it('lists the statements with the most time, and names one that dominates the calls', () => {
  const statements = [{ text: 'select get_job($1)', place: 'jobs.js:7', count: 500, meanUs: 36_000, timeRatio: 0.9 }];
  const page = pageOf({ calls: [call('pay', { database: 20_000 })], statements });
  expect(page.blocks.flatMap(linesOf)).toContain('90 % | 500 | 36.0ms | select get_job($1) | jobs.js:7');
  expect(textsOf(page)).toContain(
    'shop: one statement takes 90 % of the time in SQL, 36.0ms on average: "select get_job($1)" (jobs.js:7).',
  );
  expect(textsOf(pageOf({ calls: [call('pay', { database: 5000 })], statements })).join()).not.toContain('get_job');
});
