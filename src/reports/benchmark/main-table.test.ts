import { expect, it } from 'vitest';
import type { RunResult, Verdict } from '../../contract/index.js';
import { metricNamed } from '../../measure/metrics/metrics.js';
import { evaluateThreshold } from '../../measure/metrics/thresholds.js';
import { planOf } from '../../measure/run/testing.js';
import { linesOf } from '../shared/lines.testing.js';
import { csvTableOf } from './columns.js';
import { troubleAnswer } from './fault-answer.js';
import { costTables, troubleTables } from './further-tables.js';
import { mainTable } from './main-table.js';
import { runPage } from './page.js';
import {
  failed,
  failing,
  fault,
  freeKey,
  latency,
  passed,
  result,
  round,
  run,
  undecided,
  type RunChanges,
} from './testing.js';

const names = ['throughput', 'wait.mean', 'wait.p50', 'wait.p90', 'wait.p99', 'wait.max', 'failed'];
const requests = { asked: 200, succeeded: 90, gaveUp: 6, failed: 4, open: 100 };
const zones = { roundTripsMs: [1, 20], servers: [['master 1'], []], raisedMs: {} };
const outage = (hasEnded: boolean): RunChanges => ({ outages: [{ round: 1, fromMs: 1000, untilMs: 3200, hasEnded }] });

it('has the same figure in a cell, in the CSV and in a threshold', async () => {
  const one = run('a', {
    requests,
    repeats: [round(1, 100)],
    freeKey: freeKey({ acquireUs: latency(100, 700, 900), failedShare: 0.25 }),
  });
  const all = [...names.map((name) => `uncontended.${name}`), ...names];
  const { thresholds } = await planOf({
    threshold: all.map((name) => `${name}>${name.includes('wait') ? '1us' : '0'}`),
  });
  const { columns, rows } = csvTableOf(result([one]));
  const shown = [0, 1].flatMap((row) =>
    mainTable([one])
      .columns.slice(0, -1)
      .map(({ cells }) => cells[row].value),
  );
  expect(shown).toEqual(thresholds.map((threshold) => evaluateThreshold(threshold, one).observed));
  expect(shown).toEqual(all.map((name) => rows[0][columns.indexOf(metricNamed(name)?.field ?? '')]));
  expect([shown[2], shown[6], shown[9], shown[13]]).toEqual([100, 0.25, one.waitUs.p50, 0.1]);
  expect(columns.findIndex((name) => name.startsWith('uncontended'))).toBe(134);
});

it.each([{ keys: 5 }, { rate: 100 }, { fault: 'kill' }])(
  'a run with %j refuses an uncontended threshold',
  async (options) => {
    await expect(planOf({ ...options, threshold: 'uncontended.wait.p99<1ms' })).rejects.toThrow('no uncontended phase');
  },
);

it.each<[RunChanges, ...string[]]>([
  [
    { freeKey: freeKey(), holdMs: 50 },
    'uncontended: 16 clients, one key each, no hold or think time',
    'contended: 16 clients, 1 key, hold 50ms, think 10ms, TTL 2s, retry full-jitter:5ms-500ms',
  ],
  [{ freeKey: freeKey(), repeats: [] }, 'uncontended: 16 clients, one key each, no hold or think time'],
  [
    { keyChoice: 'own', holder: 'naive', latencyMs: [1] },
    '16 clients, one key each, hold 2ms, think 10ms, TTL 2s, holder naive, latency 1ms, retry full-jitter:5ms-500ms',
  ],
  [
    { load: { shape: 'bursts', targetHz: 1250, achievedHz: 1250 }, keys: 9, keyChoice: 'zipf', faults: [fault()] },
    '1,250 requests/s (bursts), 16 clients, 9 keys (zipf), hold 2ms, every 10ms, TTL 2s, fault cut, retry full-jitter:5ms-500ms',
  ],
  [
    { freeKey: freeKey(), zones, workers: 2 },
    'uncontended: 8 clients, one key each, no hold, think 100ms, zones 1ms,20ms',
    'contended: 16 clients, 1 key, hold 2ms, think 10ms, TTL 2s, zones 1ms,20ms, retry full-jitter:5ms-500ms',
  ],
])('has the same columns, and the true settings in each heading: case %#', (changes, ...headings) => {
  const { rows, columns } = mainTable([run('a', { workload: 'hold', repeats: [round(1, 100)], ...changes })]);
  expect(rows.map(({ heading }) => heading)).toEqual(headings);
  expect(columns.map(({ title }) => title).join()).toBe('throughput,mean,p50,p90,p99,max,failed,violations');
});

const clean = passed('mutual-exclusion');
const harm = { words: 'item sold twice', count: 1, costOnly: false };
const ignored = { ...undecided('overstay', ''), evidence: [{ kind: 'overlap' }] } as unknown as Verdict;

it.each<[string, RunChanges]>([
  ['0 of 31,204', {}],
  ['107 of 31,204', { verdicts: [clean, failed('overstay', 107, [], false)] }],
  ['3 leaked keys', { verdicts: [clean, failed('keys-left', 3)] }],
  ['1 stale write', { harm, verdicts: [clean, failed('lost-updates', 128), failed('contiguity', 2)] }],
  ['1 lost update', { harm, verdicts: [clean, failed('lost-updates', 128)] }],
  ['2 late accesses', { verdicts: [clean, failed('contiguity', 2)] }],
  ['1 of 31,204', { harm, verdicts: [failed('mutual-exclusion', 1), failed('lost-updates', 128)] }],
  ['1 stuck lock', { verdicts: [clean, failed('deadlock-freedom', 1), failed('keys-left', 3)] }],
  ['2 bugs', { verdicts: [clean, failed('real-jobs', 2)] }],
  ['1 of 31,204', { verdicts: [failed('mutual-exclusion', 1), failed('real-jobs', 2)] }],
  ['5 harmless', { verdicts: [{ ...failed('mutual-exclusion', 5), isHarmless: true }] }],
  ['inconclusive', { verdicts: [clean, ignored] }],
  ['inconclusive', { contenders: 1 }],
  ['inconclusive', { faults: [fault({ effective: false })] }],
  ['-', { verdicts: [] }],
])('shows violations as %s: case %#', (text, changes) => {
  expect(mainTable([run('a', changes)]).columns.at(-1)?.cells[0].text).toBe(text);
});

it('explains "of N" and "overlapping holders" only if a cell counts those', () => {
  const leaky = run('a', { verdicts: [clean, failed('keys-left', 3)] });
  expect(mainTable([leaky]).remarks).toEqual(['wait: time to acquire, including retries.']);
  expect(mainTable([leaky, run('b')]).remarks).toEqual([
    expect.stringMatching(/violations: overlapping holders, unless named\.$/),
    expect.stringMatching(/^of N/),
  ]);
});

it('keeps the violations of the late-release phase apart from those of the main load', () => {
  const verdicts = [failed('mutual-exclusion', 3), failed('keys-left', 4)];
  const repeats = [{ ...round(1, 100), violations: 4 }];
  const { columns } = mainTable([run('a', { verdicts, repeats, lateHolders: { grants: 40, violations: 3 } })]);
  expect(columns.at(-1)?.cells.map(({ text }) => text)).toEqual(['4 leaked keys', '3 of 40']);
});

it('marks a lower bound, and says how many samples a missing percentile needs', () => {
  const few = run('a', { waitUs: { ...latency(8000, null, 9000, 400), p90: 8500, atLeast: ['max'] } });
  expect(linesOf(mainTable([few]))[1]).toContain('| 8.50ms | - | ≥9.00ms |');
  expect(mainTable([few]).remarks).toContain('-: p99 needs 1,000 samples, but this run had 400. Use a longer run.');
  expect(runPage(result([few])).notes?.map(({ text }) => text[0])).toContain('≥');
});

it('has no sentence above it, and no further table, if nothing went wrong', () => {
  const runs = [run('a')];
  expect([runPage(result(runs)).answer, troubleTables(runs), costTables(runs)]).toEqual([[], [], []]);
});

it('has outages and lost requests in a second table', () => {
  const [table] = troubleTables([run('a', { ...outage(true), requests, cutShortJobs: 2 }), run('b', outage(false))]);
  expect(linesOf(table)).toEqual([
    'strategy | outage | unfinished | cut short',
    'a | 2.20s | 50.0 % [warning] | 2.22 % [warning]',
    expect.stringMatching(/^b \| no recovery/),
  ]);
});

it('tells the worst trouble of each lock, and the worst lock first', () => {
  const runs: RunResult[] = [
    run('a', failing(50)),
    run('b', { ...outage(true), ...failing(50) }),
    run('c', outage(false)),
    run('d'),
  ];
  expect(troubleAnswer(runs)).toEqual([
    'c did not recover: no client acquired the lock in the last 2.20s of the run.',
    'b had an outage of 2.20s.',
    'a failed 50.0 % of requests.',
  ]);
});

it('names the retry policy only for the locks that use it', () => {
  const polling = run('polling');
  const fair = run('fair', { claims: { ...polling.claims, fifo: true } });
  const own = run('own', { file: './own.mjs', tries: 9, attempts: 9 });
  expect(mainTable([polling, fair, own]).rows[0].heading).toMatch(/, retry full-jitter:5ms-500ms \(polling\)$/);
});
