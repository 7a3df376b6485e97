import { describe, expect, it } from 'vitest';
import type { CallFigures, CallsLoad, RunResult } from '../../../contract/index.js';
import { advisory, call, key, lock, shop } from './call-figures.testing.js';
import { callsAnswer, callsTables } from './calls.js';
import {
  failed,
  latency,
  nothingMeasured,
  passed,
  point,
  undecided,
  type RunChanges,
} from '../../../reports/benchmark/testing.js';

const problemsOf = (load: Partial<CallsLoad>): readonly string[] => callsAnswer(shop(load), []).slice(0, -1);
const waiting = (lockWait: number, poolWait: number, more: Partial<CallFigures> = {}) => ({
  calls: [call('pay', { lockWait, poolWait }, more)],
});
const heldFor = (us: number) => ({ ...lock, holdUs: latency(us, null, 99_000, 1000) });
const sessions = { inUse: 10, blocked: 3, statement: 'UPDATE stock' };

it('describes a lock that was held too long, or not released', () => {
  const locks = [
    { ...lock, overruns: 4, longestOverrunUs: 7e6, unreleased: 6 },
    { ...advisory, unreleased: 2 },
  ];
  expect(problemsOf({ locks })).toEqual([
    'shop: 4 of 1,000 calls held order:* for longer than its TTL of 5s. The longest took 7.00s, and another call could have acquired the lock meanwhile. Renew the lock, or use a longer TTL.',
    'shop: 6 of 1,000 calls ended without releasing order:*. The key stays until its TTL of 5s expires, which is correct only if it marks work as done.',
    'shop: 2 of 1,000 calls did not release advisory *, because pg_advisory_unlock returned false. Only the connection that acquired an advisory lock can release it.',
  ]);
});

describe('waiting calls', () => {
  const kinds = {
    hot: 'is hot',
    blocked: 'each other',
    small: 'too small',
    stuck: 'exhausted',
    besides: 'in addition',
  };
  const kindOf = (text: string): string | undefined =>
    Object.entries(kinds).find(([, words]) => text.includes(words))?.[0];
  const hottestKeys = [key];

  it.each<[string, Partial<CallsLoad>, ...(keyof typeof kinds)[]]>([
    ['3 of 10 blocked connections', { sessions }, 'blocked'],
    ['half a blocked connection', { sessions: { ...sessions, inUse: 1, blocked: 0.5 } }, 'blocked'],
    ['less than half a blocked connection', { sessions: { ...sessions, inUse: 1, blocked: 0.49 } }],
    ['2 ms for the pool', { calls: [call('pay', { poolWait: 2000, holding: 1000 })], locks: [] }, 'small'],
    ['less than 2 ms for the pool', { calls: [call('pay', { poolWait: 1999, holding: 1000 })], locks: [] }],
    ['a pool that is not known', { ...waiting(0, 9000), pool: null }],
    [
      'holders that wait 2 of 10 ms for the pool',
      { calls: [call('pay', { poolWait: 2000, holding: 8000, rest: 9e4 })] },
      'small',
    ],
    [
      'holders that wait less than 2 ms for the pool',
      { calls: [call('pay', { poolWait: 3000, holding: 1001, rest: 9e4 })], locks: [heldFor(3000)] },
    ],
    ['a key that is held half of the time', { ...waiting(2500, 0), hottestKeys: [{ ...key, busyRatio: 0.5 }] }, 'hot'],
    [
      'a key that is busy only because of the pool',
      { ...waiting(9000, 10_000), locks: [heldFor(20_000)], hottestKeys },
      'small',
    ],
    ['equal waits for a hot key and the pool', { ...waiting(9000, 9000), hottestKeys }, 'small', 'hot'],
    ['a longer wait for the hot key', { ...waiting(9001, 9000), hottestKeys }, 'hot', 'besides'],
    ['a long wait for a lock, but no hot key', waiting(12_000, 9000), 'small'],
    ['a hot key in Redis and blocked connections', { ...waiting(2500, 0), hottestKeys, sessions }, 'hot', 'blocked'],
    ['unfinished calls with locks in Redis', waiting(0, 9000, { unfinished: 1 }), 'small'],
    [
      'an unfinished call with locks in PostgreSQL',
      { ...waiting(0, 9000, { unfinished: 1 }), locks: [advisory] },
      'stuck',
    ],
  ])('are evaluated with %s', (_, load, ...expected) => expect(problemsOf(load).map(kindOf)).toEqual(expected));

  it('get the share of the holding time only if it is the larger one', () => {
    const pool = { library: 'knex', size: 1 };
    const start = 'shop: the knex pool (1 connection in each worker) is too small for this load: calls spent';
    // The lock is held for 16 ms, of which 10 ms are work.
    const loadWith = (lockWait: number) => ({ ...waiting(lockWait, 6000), pool, locks: [lock, heldFor(16_000)] });
    expect([0, 8000].flatMap((us) => problemsOf(loadWith(us)))).toEqual([
      `${start} 38 % of their time waiting for a connection.`,
      `${start} 38 % of their lock hold time waiting for a connection.`,
    ]);
  });

  it('name the statement on which they wait for each other', () => {
    expect(problemsOf({ sessions })).toEqual([
      'shop: calls wait for each other in PostgreSQL: on average, 3.0 of 10 connections in use waited for a lock, most often in "UPDATE stock".',
    ]);
  });
});

describe('the speed of calls', () => {
  const start = 'shop: 300 calls per second succeeded';
  const spent = 'Time spent: 100 % holding a lock.';
  const rate = { shape: 'rate', targetHz: 300, achievedHz: 300 };

  it.each<[RunChanges, string]>([
    [{ grantsInWindow: 2700 }, ''],
    [{ grantsInWindow: 2699 }, '. 301 more finished after the run'],
    [{ grantsInWindow: 2000, load: { ...rate, rampToHz: 900 } }, ', on average'],
    [{ waitUs: { ...latency(700, 900, 950), p99: null } }, '. Call duration: p50 700us, p90 800us'],
  ])('has the details %#', (changes, text) => {
    expect(callsAnswer(shop({}, { waitUs: nothingMeasured, ...changes }), [])).toEqual([`${start}${text}. ${spent}`]);
  });

  it('follows the missed rate and the other sentences, and blames no long calls then', () => {
    const behind = shop({}, { waitUs: nothingMeasured, grantsInWindow: 2000, load: { ...rate, targetHz: 400 } });
    expect(callsAnswer(behind, ['Other.'])).toEqual([
      'shop: reached only 300 of 400 calls per second, so the run is inconclusive.',
      'Other.',
      `${start}. ${spent}`,
    ]);
  });

  it('names the parts from 5 % of the time, the largest first', () => {
    const calls = [call('pay', { lockWait: 490, poolWait: 500, holding: 3010, rest: 6000 })];
    expect(callsAnswer(shop({ calls }, { waitUs: nothingMeasured }), [])).toEqual([
      `${start}. Time spent: 60 % elsewhere, 30 % holding a lock and 5.0 % waiting for a pool connection.`,
    ]);
  });

  it('is left out if no call succeeded', () => {
    expect(callsAnswer(shop({}, { grants: 0, attempts: 0 }), [])).toEqual([]);
  });
});

it('says that the check has passed only if it has', () => {
  const lastOf = (...verdicts: RunResult['verdicts']): string | undefined =>
    callsAnswer(shop({}, { verdicts }), []).at(-1);
  expect(lastOf(undecided('other', ''), passed('check'))).toBe('Your check() passed after the load test.');
  expect(lastOf(failed('check', 1, ['stock is -1']))).toMatch(/^shop: 300 calls per second/);
});

describe('the tables of calls', () => {
  const tablesOf = (one: RunResult) => callsTables(one.calls!, one);
  const titlesOf = (load: Partial<CallsLoad>, at: number): string =>
    tablesOf(shop(load))
      [at].columns.map(({ title }) => title)
      .join();

  it('have a head of two lines, and drop the columns with a rank first', () => {
    const tables = tablesOf(shop({ hottestKeys: [key] }));
    expect(tables.map(({ columns }) => columns.map(({ head, rank }) => [...head!, rank ?? '-'].join('|')))).toEqual([
      [
        '|calls|1',
        '|p50|2',
        '|p99|-',
        'lock|wait|-',
        'pool|wait|-',
        'lock|held|-',
        'other|queries|-',
        '|other|-',
        '|errors|3',
      ],
      ['|acquires|-', 'held|p50|-', 'held|p99|-', 'held|max|-', '|TTL|-', 'held past|the TTL|-', '|renewals|1'],
      ['share of|calls|-', 'share of|lock wait|-', 'time|held|-', 'capacity|calls/s|-'],
    ]);
  });

  it('show the p90 if samples are too few for a p99', () => {
    const few = { ...latency(700, 900, 950), p99: null };
    expect(titlesOf({ calls: [call('pay', {}, { timeUs: few })] }, 0)).toMatch(/^calls,p50,p90,max,lock wait/);
    expect(titlesOf({ locks: [lock, { ...lock, holdUs: few }] }, 1)).toMatch(/^acquires,held p50,held p90,held max/);
    expect(titlesOf({ locks: [lock, { ...lock, holdUs: nothingMeasured }] }, 1)).toMatch(
      /^acquires,held p50,held p99,/,
    );
  });

  it('have the limit of each call only in a ramp', () => {
    // From 300 calls per second on, a tenth of the calls of `pay` fail. Those of `ship` fail from the start.
    const series = [100, 200, 300, 400, 500].map((asked, at) => {
      const succeeded = asked < 300 ? asked : 0.9 * asked;
      return point(at + 1, { asked, succeeded }, { wantedHz: asked, grants: succeeded });
    });
    const calls = [
      call('list', {}, { unfinished: 1 }),
      call('pay', {}, { series }),
      call('ship', {}, { series: series.slice(2) }),
    ];
    const [ramp] = tablesOf(shop({ calls }, { load: { shape: 'rate', targetHz: 100, rampToHz: 500, achievedHz: 1 } }));
    expect(ramp.columns.at(-1)).toEqual({
      title: 'limit',
      head: ['', 'limit'],
      cells: [{ text: '-' }, { text: '200', value: 200 }, { text: 'none', value: 0 }],
    });
    expect(ramp.remarks).toEqual([
      '"lock wait" to "other" are means, and add up to the mean call duration. Queries that run under a lock count as "lock held".',
      'The means count from the actual start of a call, and the percentiles from its scheduled start.',
      'limit: the highest total call rate at which this call keeps up.',
      'The means include all unfinished calls, even those that started outside the measured time.',
    ]);
    expect(titlesOf({ calls }, 0)).toMatch(/,errors$/);
  });
});
