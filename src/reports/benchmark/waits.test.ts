import { describe, expect, it } from 'vitest';
import type { FaultRecord, LatencySummary, Requests, RunResult } from '../../contract/index.js';
import type { Cell, Column } from '../shared/page.js';
import { failing, fault, latency, nothingMeasured, run, type RunChanges } from './testing.js';
import {
  cutShortTexts,
  failedColumns,
  hasManyFailures,
  inProse,
  isMetricLowerBound,
  latencyCell,
  medianCell,
  medianColumns,
  shareText,
  tailOf,
  waitNotes,
} from './waits.js';

/** Creates 1,000 requests. */
function requests(lost: Partial<Requests>): RunChanges {
  const { failed = 0, open = 0 } = lost;
  return { requests: { asked: 1000, succeeded: 1000 - failed - open, gaveUp: 0, failed, open } };
}
const outage = { round: 1, fromMs: 2000, untilMs: 3000, hasEnded: true };
const bounded: LatencySummary = { ...latency(100, 900, 950), atLeast: ['mean', 'p99'] };

it('counts failures as many from 1 of 100 requests', () => {
  expect([9, 10].map((failed) => hasManyFailures(run('a', requests({ failed }))))).toEqual([false, true]);
});

it.each([
  [null, '-'],
  [0.1234, '12 %'],
  [0.99, '99 %'],
  [0.996, '99.6 %'],
])('writes the share %s as %s', (share, text) => expect(shareText(share)).toBe(text));

describe('a lower bound', () => {
  it.each<[string, RunChanges, boolean]>([
    ['wait.p99', { waitUs: bounded }, true],
    ['wait.p50', { waitUs: bounded }, false],
    ['acquire.p99', { waitUs: bounded }, false],
    ['wait.p99', {}, false],
    ['outage', {}, false],
    ['outage', { outages: [outage] }, false],
    ['outage', { outages: [{ ...outage, hasEnded: false }] }, true],
  ])('is recognised in %s (case %#)', (metric, changes, isBound) => {
    expect(isMetricLowerBound(metric, run('a', changes))).toBe(isBound);
  });

  it('gets a sign in a cell with a number, and words in a sentence', () => {
    const cells = [bounded, { ...bounded, p99: null }, null].map((one) => latencyCell(one, 'p99'));
    expect(cells).toEqual([{ text: '≥900us', value: 900 }, { text: '-' }, { text: '-' }]);
    expect(inProse(cells[0])).toBe('at least 900us');
  });
});

it.each<[string, ...(LatencySummary | null)[]]>([
  ['p99', bounded, nothingMeasured, null],
  ['p95', { ...bounded, p95: 800 }, { ...bounded, p95: 700, p99: null }],
  ['p90', { ...bounded, p95: 800 }, { ...bounded, p99: null }],
])('takes %s as the tail that all measured latencies have', (tail, ...latencies) => {
  expect(tailOf(latencies)).toBe(tail);
});

describe('the median wait around a fault', () => {
  const medianUs = { before: 100, during: 200, after: 300 };
  const during = (share: number) => ({ before: 0, during: share, after: 0 });
  const hit = (...faults: Partial<FaultRecord>[]): RunResult => run('a', { faults: faults.map(fault) });

  it.each<[Partial<FaultRecord>, Cell]>([
    [{ failedShare: during(0.1) }, { text: 'failing', level: 'warning' }],
    [{ openShare: during(0.1) }, { text: '≥200us', value: 200 }],
    [
      { failedShare: during(0.099), openShare: during(0.099) },
      { text: '200us', value: 200 },
    ],
  ])('is no speed from a tenth of lost requests: %j', (changes, cell) => {
    expect(medianCell(fault({ medianUs, ...changes }), 'during')).toEqual(cell);
  });

  it.each<[string[], ...RunResult[]]>([
    [['before', 'during'], hit({ medianUs }), hit()],
    [['before', 'after'], hit({ medianUs: { ...medianUs, during: null } })],
    [['before', 'during'], hit({ medianUs: { ...medianUs, during: null }, failedShare: during(1) })],
    [[], hit({ medianUs: { before: 100, during: null, after: null } })],
    [[], hit({ medianUs }), hit({ medianUs }, { medianUs })],
  ])('has the columns %j (case %#)', (titles, ...runs) => {
    expect(medianColumns(runs).map(({ title }) => title)).toEqual(titles);
  });
});

describe('the columns of lost requests', () => {
  const columnsOf = (...all: RunChanges[]) => failedColumns(all.map((changes) => run('a', changes)));

  it('are absent if nothing failed and few requests are open', () => {
    expect(columnsOf(requests({ open: 99 }))).toEqual([]);
  });

  it('warn from 1 % of failed requests', () => {
    const cells = [
      { text: '0 %', value: 0 },
      { text: '0.90 %', value: 0.009 },
      { text: '1.0 %', value: 0.01, level: 'warning' },
    ];
    expect(columnsOf(...[0, 9, 10].map((failed) => requests({ failed })))).toEqual([{ title: 'failed', cells }]);
  });

  it('warn from 10 % of open requests, and of every job that was cut short', () => {
    expect(columnsOf(requests({ open: 100 }), { ...requests({ open: 20 }), cutShortJobs: 1 })).toEqual([
      {
        title: 'still open',
        head: ['still', 'open'],
        cells: [
          { text: '10 %', value: 0.1, level: 'warning' },
          { text: '2.0 %', value: 0.02 },
        ],
      },
      {
        title: 'cut short',
        head: ['cut', 'short'],
        cells: [
          { text: '0 %', value: 0 },
          { text: '0.10 %', value: 0.001, level: 'warning' },
        ],
      },
    ]);
  });
});

it('names the lock with the most jobs that were cut short, unless a fault explains them', () => {
  const runs = [20, 300, 50].map((cutShortJobs) => run(`lock ${cutShortJobs}`, { ...requests({}), cutShortJobs }));
  expect(cutShortTexts(runs)).toEqual(['lock 300: in 30 % of the requests, the lease ended before the job did.']);
  expect([[], [run('a')], [...runs, run('a', { faults: [fault()] })]].flatMap(cutShortTexts)).toEqual([]);
});

describe('the notes about waits', () => {
  const column = (title: string, ...texts: string[]): Column => ({ title, cells: texts.map((text) => ({ text })) });
  const rates = column('locks/s', '9');
  const unsent = (count: number, surplus = 0): RunChanges => ({ unsent: { count, failed: 0, open: 0, surplus } });
  const { load } = run('a');

  it.each<[RunChanges, ...string[]]>([
    [{ outages: [] }],
    [{ outages: [outage] }, 'a: clients stop asking in an outage, so the waits can be too short. Use --rate.'],
    [{ outages: [outage], load: { ...load, targetHz: 100 } }],
    [{ outages: [outage], ...unsent(0) }],
    [unsent(0, 1), 'In an outage, failures count at the earlier pace of the clients.'],
    [
      unsent(1, 1),
      'Waits and failures include 1 request that the clients would have sent in an outage, at their earlier pace.',
    ],
    [
      { load: { ...load, suggestedClients: 40 } },
      'a: this load needs more clients, so the waits can include a queue for them. Use -c 40.',
    ],
    [failing(1), 'A wait also ends when its request fails, so a short one can be a failure.'],
  ])('are always printed (case %#)', (changes, ...texts) => {
    expect(waitNotes([run('a', changes), run('b')], [rates, column('wait p99', '1ms')])).toEqual(
      texts.map((text) => ({ text, shown: 'always' })),
    );
  });

  it('explain the sign of a lower bound, and no wait that the table lacks', () => {
    const runs = [run('a', { ...failing(1), outages: [outage] })];
    expect(waitNotes(runs, [rates, column('during', '1ms', '≥2ms')]).map(({ text }) => text)).toEqual([
      '≥: at least, because some requests had not ended when the run did.',
    ]);
  });
});
