/** Adds a metric to the table of metrics, runs a benchmark, and looks for the metric in everything that users see. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Result, RunResult } from '../contract/index.js';
import { formatCount } from '../base/units.js';
import { metrics, type Metric } from '../measure/metrics/metrics.js';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { whyTooBusy } from '../cli/e2e/busy.testing.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import { planOf } from '../measure/run/testing.js';
import { runPage } from './benchmark/page.js';
import csv from './csv.js';
import html from './html.js';
import { printed } from './shared/testing.js';
import table from './table.js';

const releases: Metric = {
  name: 'releases',
  help: 'how often a client released the lock',
  unit: 'count',
  column: { title: 'releases' },
  ofRounds: (rounds) => rounds.reduce((sum, { measured }) => sum + measured.released, 0),
  of: releasesOf,
};

function releasesOf(run: RunResult): number {
  return (run as RunResult & { readonly releases: number }).releases;
}

const out = mkdtempSync(join(tmpdir(), 'lockbench-metric-'));
let result: Result;

beforeAll(async () => {
  (metrics as Metric[]).push(releases);
  const plan = await planOf({
    strategy: 'single',
    workers: '1',
    keys: '1',
    duration: '300ms',
    threshold: ['releases>0'],
  });
  result = await repeatIfMissed(() => runBenchmark(plan, { out, control: false }), whyTooBusy);
});

afterAll(() => {
  (metrics as Metric[]).splice(metrics.indexOf(releases), 1);
  rmSync(out, { recursive: true, force: true });
});

it('a new row in the table of metrics is enough for the summary, thresholds and reports', () => {
  const stored = JSON.parse(readFileSync(join(result.folder!, 'summary.json'), 'utf8')) as Result;
  const count = releasesOf(stored.runs[0]);
  expect(count).toBeGreaterThan(0);
  expect(stored.runs[0].thresholds).toMatchObject([{ metric: 'releases', observed: count, ok: true }]);

  const page = runPage(stored);
  const [names, values] = printed(csv, page).split('\r\n');
  expect(values.split(',')[names.split(',').indexOf('releases')]).toBe(String(count));
  const shown = formatCount(count);
  const [head, row] = /^strategy .* releases\b.*\n.*$/m.exec(printed(table, page, 200))![0].split('\n');
  expect(row.slice(0, head.indexOf('releases') + 'releases'.length)).toMatch(new RegExp(` ${shown}$`));
  expect(printed(html, page)).toContain(`<td data-title="releases" data-value="${count}">${shown}</td>`);
});
