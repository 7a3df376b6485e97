/** The exact sentences and cells about a user's load, on both sides of each limit. */
import { describe, expect, it } from 'vitest';
import type { Load } from '../../contract/index.js';
import type { LoadResult, Tuning } from '../../scorecard/load.js';
import { remarksOf } from '../shared/lines.testing.js';
import { row } from './cards.testing.js';
import { carryText, impossibleTexts, loadBlocks, settingsTexts } from './load.js';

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
const lock = (more: Partial<LoadResult> = {}) => row('a', [], { underLoad: { ...tried, ...more } });
const delay = { retryMs: 5, waitUs: { p50: 900, p99: 19_000, max: 2.3e6 } } as Tuning['delays'][number];
const tuning: Tuning = {
  strategy: 'a',
  ttlMs: 2000,
  retryMs: 5,
  delays: [delay],
  afterCrash: delay,
  inRealTime: tried,
};

it.each<[string, Partial<Load>, string]>([
  [
    'keys and clients',
    { rateHz: 3000, holdMs: 3, keys: 4, clients: 8 },
    'A key serves one job at a time, so 4 keys can serve at most 1,330 such jobs per second. A client serves one job at a time, so 8 clients can serve at most 2,670 such jobs per second. You need at least 10 keys and 10 clients, and about twice as many if jobs should rarely wait. Or make the jobs shorter.',
  ],
  [
    'clients, although a key is popular',
    { keyChoice: 'zipf', clients: 1 },
    'A client serves one job at a time, so 1 client can serve at most 100 such jobs per second. You need at least 2 clients, and about twice as many if jobs should rarely wait. Or make the jobs shorter.',
  ],
  [
    'time on the hottest key',
    { rateHz: 200, keyChoice: 'hot', keys: 2 },
    'The hottest key gets 95 % of the jobs, and serves one at a time. With 10ms for an average job, this allows at most 105 jobs per second in all. Split that key, or make the jobs shorter.',
  ],
])('explains a lack of %s', (_, more, text) => expect(impossibleTexts({ ...load, ...more })[1]).toBe(text));

it('says that no lock can be recommended, and whether a real run has failed', () => {
  const slow = [40, 70, null].map((mostHz) => ({ ...lock({ carries: false, mostHz }), confirmation: tried }));
  const advice = 'Use more keys or clients, or shorter jobs.';
  expect(carryText(load, undefined, slow)).toBe(`No lock that can be recommended sustains ${words}. ${advice}`);
  expect(carryText(load, undefined, [...slow, row('b', [], { confirmation: { ...tried, carries: false } })])).toBe(
    `No lock can be recommended for ${words}, because each one has failed this load. ${advice}`,
  );
});

it('does not decide about a lock that was not tried', () => {
  expect(carryText(load, row('a'), [])).toBe(`Not decided: whether a sustains ${words}.`);
});

describe('the settings', () => {
  const pile = (jobs: number): string => `, and about ${jobs} jobs pile up, which wait up to 2.30s.`;

  it.each<[Partial<Load>, string]>([
    [{ rateHz: 2.9 }, '.'],
    [{ rateHz: 2.4, clients: 1 }, '.'],
    [{ rateHz: 3 }, pile(2)],
    [{ rateHz: 14 }, pile(7)],
    [{ rateHz: 16 }, `${pile(8)} They occupy all clients, so jobs for other keys wait, too.`],
    [{ rateHz: 3, keys: 10, keyChoice: 'hot' }, pile(5)],
  ])('tell what a crash costs with %j', (more, end) => {
    const [text] = settingsTexts({ ...load, ...more }, tuning);
    expect(text.split('After a crash, nobody gets that key for 2s')[1]).toBe(end);
  });

  const upTo = (share: number): Partial<Load> => ({
    holdSpread: [
      [0.5, 5],
      [share, 80],
    ],
  });

  it.each<[Partial<Load>, Partial<Tuning>, string]>([
    [upTo(1), { ttlMs: 30_000 }, 'Renewal is not needed, as long as no job takes longer.'],
    [{}, { ttlMs: 30_001 }, 'With renewal, a TTL of 10s is enough.'],
    [
      upTo(0.95),
      { inRealTime: { ...tried, code: 'init' } },
      'Renewal is needed, because 5 % of the jobs take longer than 80ms, and the longest one is unknown. The code below renews the lock by itself.',
    ],
  ])('tell whether renewal is needed (case %#)', (moreLoad, more, sentence) => {
    const [text] = settingsTexts({ ...load, ...moreLoad }, { ...tuning, ...more });
    expect(/a pause of 1s\. (.*) After a crash/.exec(text)?.[1]).toBe(sentence);
  });

  it('have the chosen time to give up, and the reason of a failed real run', () => {
    const inRealTime = { ...tried, carries: false, why: 'jobs failed' };
    expect(settingsTexts(load, { ...tuning, waitMs: 20_000, inRealTime })[1]).toBe(
      'Retry after about 5ms, with jitter, and give up after 20s. In virtual time, 99 of 100 jobs then wait at most 19.0ms. A real run did not confirm this, because jobs failed.',
    );
  });
});

describe('the table of the load', () => {
  const alike = 'Here, all locks retry alike, before the best delay is chosen.';

  it('has the figures and the explanation of each tried lock', () => {
    const texts = [
      'Tried in virtual time, where servers answer at once. The result is the same on every machine.',
      'It sustains up to about 250 jobs per second.',
    ];
    expect(loadBlocks(load, [row('untried'), lock()], undefined)).toEqual([
      {
        kind: 'table',
        label: 'under your load',
        rows: [{ label: 'a' }],
        columns: [
          {
            title: 'sustains it',
            cells: [{ text: 'yes', isGood: true, detail: { title: 'a: your load', texts, command: 'again' } }],
          },
          { title: 'could sustain', cells: [{ text: '2.5x', value: 2.5 }] },
          { title: 'median wait', cells: [{ text: '1.20ms', value: 1200 }] },
          { title: 'p99 wait', cells: [{ text: '31.0ms', value: 31_000 }] },
          { title: 'time', rank: 1, cells: [{ text: 'virtual' }] },
        ],
        remarks: [
          `${alike} Real jobs wait longer: try --load random, --key-choice zipf and --hold p50=30ms,p99=800ms.`,
        ],
      },
    ]);
  });

  it('blames this machine, and gives no colour, if a real run is too slow', () => {
    const rows = [lock({ time: 'real', carries: false, mostHz: null })];
    const [table] = loadBlocks({ ...load, keyChoice: 'zipf' }, rows, undefined);
    expect(table).toHaveProperty('columns.0.cells.0', {
      text: 'not shown here',
      detail: {
        title: 'a: your load',
        texts: ['Tried in real time, with clients and servers on this machine. Your servers can be faster.'],
        command: 'again',
      },
    });
    expect(remarksOf(table)).toEqual([
      'not shown here: this machine did not reach the rate. Your servers can be faster.',
      alike,
    ]);
  });

  it('leaves the retry delays to the full report', () => {
    expect(loadBlocks(load, [lock()], tuning).map(({ isDetail }) => isDetail)).toEqual([undefined, true]);
  });
});
