import { expect, it } from 'vitest';
import type { LoadResult, Tuning } from '../../scorecard/load.js';
import { linesOf, remarksOf, textsOf } from '../shared/lines.testing.js';
import { pageOf, row } from './cards.testing.js';
import { carryText, impossibleTexts, loadBlocks, loadText, settingsTexts } from './load.js';

type Load = Parameters<typeof loadText>[0];

/** Four keys and jobs of 10 ms allow 400 jobs per second. */
const load: Load = { rateHz: 100, holdMs: 10, keys: 4, clients: 8, latencyMs: [] };
const words = '100 jobs of 10ms per second on 4 keys with 8 clients';
const tried: LoadResult = {
  time: 'virtual',
  carries: true,
  mostHz: 250,
  isLowerBound: false,
  waitUs: { p50: 1200, p99: 31_000 },
  why: '',
  command: 'again',
};
const lock = (name: string, more: Partial<LoadResult> = {}) => row(name, [], { underLoad: { ...tried, ...more } });
const delay = (retryMs: number, p99: number) =>
  ({ retryMs, waitUs: { p50: 900, p99, max: 2.3e6 }, commandsPerJob: 2.4 }) as Tuning['delays'][number];
const tuning: Tuning = {
  strategy: 'single',
  ttlMs: 2000,
  retryMs: 5,
  delays: [delay(2, 17_000), delay(5, 19_000)],
  afterCrash: delay(5, 0),
  inRealTime: { ...tried, code: 'init', jobs: [1100, 0] },
};

it.each<[string, Partial<Load>]>([
  [
    '100 jobs of 10ms per second (at random moments) on 4 keys (zipf) with 8 clients, 1ms,30ms away',
    { shape: 'random', keyChoice: 'zipf', latencyMs: [1, 30] },
  ],
  [
    '100 jobs of 10ms per second (in a burst every 2s) on 1 key with 8 clients',
    { shape: 'bursts', burstMs: 2000, keys: 1 },
  ],
  [
    '100 jobs per second (p50=5ms, p99=80ms, at random moments) on 4 keys with 8 clients',
    {
      shape: 'random',
      holdSpread: [
        [0.5, 5],
        [0.99, 80],
      ],
    },
  ],
])('describes %s', (text, more) => expect(loadText({ ...load, ...more })).toBe(text));

it("refuses a load by Little's law: 900 jobs of 10 ms keep nine keys and clients busy", () => {
  expect(impossibleTexts(load)).toEqual([]);
  expect(impossibleTexts({ ...load, rateHz: 900 })).toEqual([
    expect.stringMatching(/^No lock can sustain 900 jobs/),
    expect.stringMatching(
      /^A key .* 4 keys can serve at most 400 .*\. A client .* 8 clients can serve at most 800 .* at least 10 keys and 10 clients/,
    ),
  ]);
});

it('refuses a load by its hottest key: of two keys, the first gets two thirds', () => {
  expect(impossibleTexts({ ...load, rateHz: 180, keys: 2, keyChoice: 'zipf' })).toEqual([
    expect.stringMatching(/^No lock can sustain 180 jobs/),
    expect.stringMatching(/gets 67 % of the jobs.* at most 150 jobs/),
  ]);
});

it.each<[Partial<LoadResult>, string]>([
  [{}, `a sustains ${words}, and could sustain 2.5 times as many in virtual time.`],
  [{ time: 'real', mostHz: 700 }, `a sustains ${words}, and could sustain 4.0 times as many.`],
  [{ mostHz: null }, `a sustains ${words}.`],
  [{ carries: null }, `Not decided: whether a sustains ${words}.`],
])('answers for the result %j', (more, text) => expect(carryText(load, lock('a', more), [])).toBe(text));

it('says so if no lock was tried', () => {
  expect(carryText(load, undefined, [row('a')])).toBe(`No lock was tried with ${words}.`);
  expect(loadBlocks(load, [row('a')], tuning)).toEqual([]);
});

it('gives the settings: 100 jobs per second on four keys pile up to 50 in a TTL of 2 s', () => {
  expect(textsOf(pageOf([lock('single')], { load, tuning })).slice(1, 3)).toEqual([
    'Set the TTL to 2s, because it outlasts a job of 20ms and a pause of 1s. Renewal is not needed, as long as no job takes longer. After a crash, nobody gets that key for 2s, and about 50 jobs pile up, which wait up to 2.30s. They occupy all clients, so jobs for other keys wait, too.',
    'Retry after about 5ms, with jitter, and give up after 5s. In virtual time, 99 of 100 jobs then wait at most 19.0ms. In a real run of the code below, none of 1,100 jobs failed, and 99 of 100 waited at most 31.0ms.',
  ]);
});

it.each<[RegExp, Partial<Load>, Partial<Tuning>]>([
  [/that key for 2s\.$/m, { rateHz: 2 }, {}],
  [/about 200 jobs pile up\.$/m, { keys: 1 }, { afterCrash: null }],
  [/a TTL of 10s is enough\. The code below renews/, {}, { ttlMs: 50_000 }],
  [
    /because 1 % of the jobs take longer than 80ms.* unknown\. After/,
    {
      holdSpread: [
        [0.5, 5],
        [0.9, 20],
        [0.99, 80],
      ],
    },
    { inRealTime: tried },
  ],
  [/In a real run, no job failed\.$/, {}, { inRealTime: { ...tried, waitUs: { p50: 1, p99: null } } }],
  [/did not confirm this, because it was busy\.$/, {}, { inRealTime: { ...tried, carries: null, why: 'it was busy' } }],
])('the settings say %s', (text, moreLoad, more) => {
  expect(settingsTexts({ ...load, ...moreLoad }, { ...tuning, ...more }).join('\n')).toMatch(text);
});

it('has a row for each lock and each retry delay', () => {
  const rows = [
    lock('a', { time: 'real', isLowerBound: true }),
    lock('b', { carries: false, mostHz: 60 }),
    lock('c', { carries: null, mostHz: null, why: 'it hung' }),
  ];
  const blocks = loadBlocks(load, rows, tuning);
  expect(blocks.flatMap(linesOf)).toEqual([
    'under your load | sustains it | could sustain | median wait | p99 wait | time',
    'a | yes [good] | at least 2.5x | 1.20ms | 31.0ms | real',
    'b | no [warning] | 0.60x | 1.20ms | 31.0ms | virtual',
    'c | not decided [warning] | - | 1.20ms | 31.0ms | virtual',
    'Retry delays of single in virtual time',
    '2ms | median wait 900us, p99 17.0ms, 2.4 commands per job',
    '5ms | median wait 900us, p99 19.0ms, 2.4 commands per job',
    'The chosen settings in real time: again',
  ]);
  expect(remarksOf(blocks[0])).toEqual([expect.stringContaining('Real jobs wait longer')]);
  expect(blocks).toHaveProperty('0.columns.0.cells.0.detail.texts', [
    expect.stringMatching(/^Tried in real/),
    expect.stringContaining('about 250 jobs'),
  ]);
  expect(blocks).toHaveProperty('0.columns.0.cells.2.detail.texts', [
    expect.stringMatching(/^Tried in virtual/),
    'Not decided, because it hung.',
  ]);
  const [uneven] = loadBlocks(
    { ...load, shape: 'random' },
    [...rows, lock('d', { time: 'real', carries: false })],
    undefined,
  );
  expect(remarksOf(uneven)).toEqual([expect.stringMatching(/^not shown here/), expect.stringMatching(/is chosen\.$/)]);
});
