import { describe, expect, it } from 'vitest';
import type { Load } from '../../contract/index.js';
import type { LoadResult, Tuning } from '../../scorecard/load.js';
import { linesOf, remarksOf } from '../shared/lines.testing.js';
import { loadResult, row } from './cards.testing.js';
import { impossibleTexts, loadBlocks, loadText, settingsLines } from './load.js';

/** Four keys and jobs of 10 ms allow 400 jobs per second. */
const load: Load = { rateHz: 100, holdMs: 10, keys: 4, clients: 8, latencyMs: [] };
const lock = (name: string, more: Partial<LoadResult> = {}) => row(name, [], { underLoad: loadResult(more) });
const delay = (retryMs: number, p99: number) =>
  ({ retryMs, waitUs: { p50: 900, p99, max: 2.3e6 }, commandsPerJob: 2.4 }) as Tuning['delays'][number];
const tuning: Tuning = {
  strategy: 'single',
  ttlMs: 2000,
  retryMs: 5,
  delays: [delay(2, 17_000), delay(5, 19_000)],
  afterCrash: delay(5, 0),
  inRealTime: loadResult(),
};
const withCode = { inRealTime: { ...loadResult(), code: 'init', jobs: [1100, 0] } } as const;
const upTo = (share: number): Partial<Load> => ({
  holdSpread: [
    [0.5, 5],
    [share, 80],
  ],
});

it.each<[string, Partial<Load>]>([
  [
    '100 jobs/s, random arrivals, hold 10ms, 4 keys (zipf), 8 clients, round trip 1ms,30ms',
    { shape: 'random', keyChoice: 'zipf', latencyMs: [1, 30] },
  ],
  ['100 jobs/s, a burst every 2s, hold 10ms, 1 key, 8 clients', { shape: 'bursts', burstMs: 2000, keys: 1 }],
  ['100 jobs/s, hold p50=5ms,p99=80ms, 4 keys, 8 clients', upTo(0.99)],
])('describes %s', (text, more) => expect(loadText({ ...load, ...more })).toBe(text));

it.each<[string, Partial<Load>, RegExp]>([
  ['nothing', {}, /^$/],
  [
    "keys and clients, by Little's law",
    { rateHz: 900 },
    /4 keys can serve at most 400 .* 8 clients can serve at most 800 .* at least 10 keys and 10 clients,/,
  ],
  [
    'clients, although a key is popular',
    { keyChoice: 'zipf', clients: 1 },
    /1 client can .* 100 .* at least 2 clients,/,
  ],
  ['time on the hottest of two keys', { rateHz: 180, keys: 2, keyChoice: 'zipf' }, /67 % of the jobs.* 150 jobs/],
])('explains a lack of %s', (_, more, text) => expect(impossibleTexts({ ...load, ...more }).join(' ')).toMatch(text));

it.each<[string, RegExp, Partial<Load>, Partial<Tuning>]>([
  ['TTL', /^2s, .* 20ms job .* 1s stall$/, {}, {}],
  ['Retry delay', /^about 5ms.* 19\.0ms/, {}, {}],
  ['Acquire timeout', /^5s$/, {}, {}],
  ['Acquire timeout', /^20s$/, {}, { waitMs: 20_000 }],
  ['Renewal', /^not needed/, upTo(1), { ttlMs: 30_000 }],
  ['Renewal', /only 10s$/, {}, { ttlMs: 30_001 }],
  ['Renewal', /only 10s\. .* automatically$/, {}, { ...withCode, ttlMs: 50_000 }],
  ['Renewal', /^needed, because 5 % .* 80ms.* unknown$/, upTo(0.95), {}],
  ['Renewal', /^needed.* automatically$/, upTo(0.95), withCode],
  ['After a crash', /for 2s$/, { rateHz: 2.9 }, {}],
  ['After a crash', /for 2s$/, { rateHz: 2.4, clients: 1 }, {}],
  ['After a crash', / 2 jobs .* 2\.30s$/, { rateHz: 3 }, {}],
  ['After a crash', / 7 jobs .* 2\.30s$/, { rateHz: 14 }, {}],
  ['After a crash', / 8 jobs .* occupy all clients/, { rateHz: 16 }, {}],
  ['After a crash', / 5 jobs .* 2\.30s$/, { rateHz: 3, keys: 10, keyChoice: 'hot' }, {}],
  ['After a crash', / 200 jobs queue up$/, { keys: 1 }, { afterCrash: null }],
  ['Final load test', /^passed .* generated lock: 0 of 1,100 jobs failed, wait p99 31\.0ms$/, {}, withCode],
  ['Final load test', /clock: no job failed$/, {}, { inRealTime: loadResult({ waitUs: { p50: 1, p99: null } }) }],
  [
    'Final load test',
    /^inconclusive, because it hung$/,
    {},
    { inRealTime: loadResult({ carries: null, why: 'it hung' }) },
  ],
  ['Final load test', /^failed, because it hung$/, {}, { inRealTime: loadResult({ carries: false, why: 'it hung' }) }],
])('has the setting %s: %s', (label, text, moreLoad, more) => {
  const lines = settingsLines({ ...load, ...moreLoad }, { ...tuning, ...more });
  expect(lines.find((line) => line.label === label)?.text).toMatch(text);
});

describe('the table of the load', () => {
  it('has a row for each tested lock, with a capacity that the keys allow', () => {
    const rows = [
      row('untested'),
      lock('a', { time: 'real', isLowerBound: true }),
      lock('b', { carries: false, mostHz: 60 }),
      lock('c', { carries: null, mostHz: null, why: 'it hung' }),
      lock('d', { mostHz: 700 }),
    ];
    const [table] = loadBlocks(load, rows, undefined);
    expect(linesOf(table).slice(1)).toEqual([
      'a | yes [good] | >250/s | 1.20ms | 31.0ms | wall',
      'b | no [warning] | 60.0/s | 1.20ms | 31.0ms | simulated',
      'c | inconclusive [warning] | - | 1.20ms | 31.0ms | simulated',
      'd | yes [good] | 400/s | 1.20ms | 31.0ms | simulated',
    ]);
    expect(table).toHaveProperty('columns.0.cells.2.detail.texts.1', expect.stringContaining('it hung'));
    expect(table).not.toHaveProperty('legend');
    expect(loadBlocks(load, [row('untested')], tuning)).toEqual([]);
  });

  it('attributes a failure on the wall clock to this machine', () => {
    const [table] = loadBlocks(load, [lock('a', { time: 'real', carries: false })], undefined);
    expect(linesOf(table)[1]).toMatch(/^a \| not here \|/);
    expect(table).toHaveProperty('legend.0.cell.text', 'not here');
  });

  it('suggests an uneven load only for an even one', () => {
    const suggests = (more: Partial<Load>): boolean =>
      remarksOf(loadBlocks({ ...load, ...more }, [lock('a')], undefined)[0])
        .join()
        .includes('--load random');
    expect([suggests({}), suggests({ keyChoice: 'zipf' }), suggests({ shape: 'random' })]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('leaves the retry delays to the full report', () => {
    const blocks = loadBlocks(load, [lock('a')], tuning);
    expect(blocks.map(({ isDetail }) => isDetail)).toEqual([undefined, undefined, true]);
    expect(linesOf(blocks[2]).slice(1)).toEqual([
      '2ms | wait p50 900us, p99 17.0ms, 2.4 commands per job',
      '5ms | wait p50 900us, p99 19.0ms, 2.4 commands per job',
      expect.stringMatching(/: again$/),
    ]);
  });
});
