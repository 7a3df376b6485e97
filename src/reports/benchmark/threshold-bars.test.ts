import { expect, it } from 'vitest';
import type { Result, RunResult, ThresholdResult } from '../../contract/index.js';
import html from '../html.js';
import type { Page } from '../shared/page.js';
import { sweepPage } from '../sweep/page.js';
import { sweepOf } from '../sweep/testing.js';
import { runPage } from './page.js';
import { control, fault, result, run, series, type RunChanges } from './testing.js';
import { thresholdBarsOf, thresholdCell } from './threshold-bars.js';

const text = 'wait.p99<100ms';

function threshold(observed: number | null, changes: Partial<ThresholdResult> = {}): ThresholdResult {
  const ok = observed !== null && observed < 100_000;
  return { text, metric: 'wait.p99', operator: '<', limit: 100_000, unit: 'us', observed, ok, why: '', ...changes };
}

const limited = (name: string, us: number, changes: RunChanges = {}): RunResult =>
  run(name, { thresholds: [threshold(us)], ...changes });
const two = (changes: RunChanges = {}): Result =>
  result([limited('a', 50_000, changes), limited('b', 200_000, changes), control(5)], { exitCode: 4 });
const headingsOf = (page: Page): string[] => [...html.render(page).matchAll(/<h2>([^<]*)/g)].map(([, title]) => title);

it('draws the bars and the limit on one scale, and marks each result', () => {
  const [chart] = /<svg class="wide".*?<\/svg>/s.exec(html.render(runPage(two()))) ?? [''];
  const bars = [...chart.matchAll(/<rect\s+x="([\d.]+)"[^>]*width="([\d.]+)"[^>]*fill="var\(--(\w+)/g)];
  expect(bars.map((bar) => bar[3])).toEqual(['green', 'red']);
  const [left, met, missed] = [bars[0][1], bars[0][2], bars[1][2]].map(Number);
  const limit = Number(/class="wanted" d="M([\d.]+)/.exec(chart)?.[1]) - left;
  expect(met / limit).toBeCloseTo(0.5);
  expect(missed / limit).toBeCloseTo(2);
  expect(chart).toMatch(/wait\.p99&lt;100ms.*✓ 50\.0ms.*✗ 200ms.*limit 100ms/s);
});

it('is the first chart, and the course of a fault follows it', () => {
  expect(headingsOf(runPage(two({ faults: [fault()], series: series([9, 9, 9, 9]) }))).slice(0, 2)).toEqual([
    'Measured against your thresholds',
    'a over time',
  ]);
  expect(runPage(result([run('a')])).thresholdBars).toBeUndefined();
});

it('has a row for each setting of a sweep, above the table of its results', () => {
  const pageOf = (...names: string[]): Page =>
    sweepPage(sweepOf({ ttl: ['1s', '2s'] }, () => names.map((name) => limited(name, 1))));
  expect(pageOf('a').thresholdBars?.labels).toEqual(['--ttl 1s', '--ttl 2s']);
  expect(pageOf('a', 'b').thresholdBars?.labels).toEqual(['a, --ttl 1s', 'a, --ttl 2s', 'b, --ttl 1s', 'b, --ttl 2s']);
  expect(headingsOf(pageOf('a')).slice(0, 2)).toEqual(['Measured against your thresholds', 'Result of each value']);
});

it('reaches the limit even if every value is below it', () => {
  expect(thresholdBarsOf([{ run: limited('a', 1) }]).thresholdBars?.columns[0].full).toBe(100_000);
});

it('draws the failed thresholds first, if not all fit', () => {
  const thresholds = [1, 2, 3, 200_000].map((us, at) => threshold(us, { text: `t${at}` }));
  const bars = thresholdBarsOf([{ run: run('a', { thresholds }) }]).thresholdBars;
  expect(bars?.columns.map(({ title }) => title)).toEqual(['t3', 't0', 't1']);
  expect(bars?.hint).toContain('All 4 thresholds');
});

it.each<[ThresholdResult, string, string?]>([
  [threshold(5000, { isUpperBound: true }), '≤5.00ms'],
  [threshold(200_000, { lowerPercentile: 'p90' }), '≥200ms', 'violation'],
  [threshold(5000, { ok: false, isUnconfirmed: true }), '5.00ms', 'warning'],
  [threshold(null), 'no value', 'violation'],
  [threshold(1, { text: 'b:wait.p99<1s' }), '-'],
])('shows a value that is not exact (case %#)', (given, shown, level) => {
  const cell = thresholdCell({ run: run('a', { thresholds: [given] }) }, text);
  expect([cell.text, cell.level]).toEqual([shown, level]);
});

it('does not show a close call as met', () => {
  const close = limited('a', 99_000);
  expect(thresholdCell({ run: close, closeCalls: [{ threshold: close.thresholds[0] }] }, text).level).toBe('warning');
});

it('comes with a verdict that names the lock that failed', () => {
  expect(runPage(two()).answer).toContain('a meets your limit; b does not (wait.p99 200ms).');
});
