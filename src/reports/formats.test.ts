/** Tests all report formats: other programs must be able to read them, and special characters must be escaped. */
import { HistogramLogReader } from 'hdr-histogram-js';
import { describe, expect, it } from 'vitest';
import { latencyNames, type Result, type StoredHistograms, type ThresholdResult } from '../contract/index.js';
import { listPlugins } from '../user-code/plugins.js';
import { encodeHistogram, summariseLatency } from '../measure/record/hdr.js';
import { emptyHistogram, recordNs } from '../measure/record/histogram.js';
import { documentOf, generationsOf, still } from '../measure/compare/testing.js';
import { comparisonPage } from './comparison/page.js';
import { conformancePage } from './conformance/page.js';
import { document as conformDocument } from './conformance/testing.js';
import csv from './csv.js';
import bigger from './github-action-benchmark-bigger.js';
import smaller from './github-action-benchmark.js';
import github from './github.js';
import hgrm from './hgrm.js';
import html from './html.js';
import hlog from './hlog.js';
import json from './json.js';
import junit from './junit.js';
import markdown from './markdown.js';
import { runPage } from './benchmark/page.js';
import { severalRunsPage } from './benchmark/several.js';
import {
  freeKey,
  control,
  failed,
  latency,
  passed,
  rendered,
  result,
  round,
  run,
  resultWithFaults,
  undecided,
} from './benchmark/testing.js';
import type { Page, Reporter } from './shared/page.js';
import { outcomesOf, parseXml, printed } from './shared/testing.js';
import table from './table.js';

const nasty = '<&>"\' \u0000\u001b]]> \ud800 \uffff | _x_ 100 %, a: b @somebody\n\t\r';
const met: ThresholdResult = {
  text: 'acquire.p99<5ms',
  metric: 'acquire.p99',
  operator: '<',
  limit: 5000,
  unit: 'us',
  observed: 1930,
  ok: true,
  why: '',
};
const crossed: ThresholdResult = { ...met, text: 'acquire.p99<1ms', limit: 1000, ok: false };
const unmeasured: ThresholdResult = { ...crossed, text: 'extend.p99<5ms', observed: null, why: 'nothing was recorded' };
const thresholds = [met, crossed, unmeasured];

const pages: Readonly<Record<string, Page>> = {
  run: runPage(resultWithFaults()),
  'run without contestants': runPage(result([], { partial: true })),
  comparison: comparisonPage(documentOf(generationsOf(still, 1))),
  conformance: conformancePage(conformDocument),
};

describe.each((await listPlugins<Reporter>('reporter')).map((one) => [one.name, one] as const))('%s', (_, reporter) => {
  it.each(Object.keys(pages).filter((name) => reporter.needs === undefined || pages[name].histograms !== undefined))(
    'prints a %s without colour',
    (name) => {
      const text = printed(reporter, pages[name], 80);
      expect(text).not.toContain('\u001b');
      expect(text).toMatch(/^$|[^\n]\n$/);
    },
  );
});

it('json prints the result, with the metrics and the assessment of each run', () => {
  const of = resultWithFaults();
  const runs = of.runs.map((one) => ({ ...one, metrics: expect.any(Object), assessment: expect.any(Object) }));
  expect(JSON.parse(rendered(json, of))).toEqual({
    ...of,
    runs,
    assessment: expect.objectContaining({ status: 'FAIL' }),
  });
});

describe('csv', () => {
  const rows = (of: Result): string[] => rendered(csv, of).split('\r\n');
  /** Returns the fields of the first row by column name. Works only if no value contains a comma. */
  const fields = (of: Result): Readonly<Record<string, string>> => {
    const [names, values] = rows(of).map((line) => line.split(','));
    return Object.fromEntries(names.map((name, at) => [name, values[at]]));
  };

  it('has a row for each lock, and the same columns for every result', () => {
    const output = rows(result([run('single', { repeats: [round(1, 1)] }), control(1)]));
    expect(output).toHaveLength(4);
    expect(output[3]).toBe('');
    expect(new Set(output.slice(0, 3).map((row) => row.split(',').length)).size).toBe(1);
    expect(rows(result([]))[0]).toBe(output[0]);
    expect(output[0]).toContain('throughputHz,throughputMinHz,throughputMaxHz,handoffHz');
    expect(output[0]).toContain('waitCount,waitMeanUs,waitP50Us,waitP90Us,waitP99Us,waitP999Us,waitMaxUs');
  });

  it('quotes commas, quotes and line ends, and prevents formulas', () => {
    const text = rendered(csv, result([run('a,b', { options: { note: 'say "a"\nb' } }), run('=LINK("x")'), run('-1')]));
    for (const field of [`"a,b","note=say ""a""\nb",ioredis`, `"'=LINK(""x"")"`, "'-1"])
      expect(text).toContain(`,${field},`);
  });

  it('has columns for rounds, checks and thresholds, and empty fields for missing figures', () => {
    const verdicts = [passed('accounting'), failed('mutual-exclusion', 7), failed('lost-updates', 5)];
    const repeats = [round(1, 10), round(2, 30)];
    const waitUs = latency(8000, null, 9000, 400);
    expect(fields(result([run('single', { verdicts, repeats, waitUs, thresholds })]))).toMatchObject({
      rounds: '2',
      throughputMinHz: '10',
      throughputMaxHz: '30',
      violations: '7',
      checksFailed: 'mutual-exclusion;lost-updates',
      checksPassed: 'accounting',
      waitP99Us: '',
      waitMaxUs: '9000',
      thresholds: 'acquire.p99<5ms met 1930;acquire.p99<1ms crossed 1930;extend.p99<5ms crossed none',
      thresholdsCrossed: '2',
    });
  });
});

describe('markdown', () => {
  it('has a table with the same number of cells in every row', () => {
    const text = rendered(markdown, result([run('single', { repeats: [round(1, 2900), round(2, 3200)] }), run('a|b')]));
    const tables = text.split('\n').filter((line) => line.startsWith('|'));
    expect(tables).toHaveLength(8);
    const rows = tables.slice(4);
    expect(new Set(rows.map((line) => line.replaceAll('\\|', '').split('|').length)).size).toBe(1);
    expect(rows[0]).toMatch(/\| handoffs \|.*\| remark \|$/);
    expect(rows[2]).toContain('| 2 rounds: throughput 2,900..3,200/s |');
  });

  it('has violations with evidence, verdicts and thresholds', () => {
    const evidence = ['key 0: *two* inside', '  +0.1 s  w0.0 enters'];
    const text = rendered(
      markdown,
      result([run('single', { verdicts: [failed('mutual-exclusion', 3, evidence)], thresholds })]),
    );
    expect(text).toContain('### violation \\[mutual-exclusion\\]: two clients held the lock at the same time');
    expect(text).toContain('\nkey 0: *two* inside\n  +0.1 s  w0.0 enters\n```');
    expect(text).toContain('- `single`: FAILED: mutual-exclusion (3 times)');
    expect(text).toContain('- `single`: ✗ acquire.p99\\<1ms: 1.93ms without waiting, failed');
  });

  it('escapes titles, and keeps a command with | inside its cell', () => {
    const title = '<img src=x>';
    const page = conformancePage(conformDocument);
    const cells = [{ text: 'run: npx lockbench --strategy a|<b>' }];
    const blocks = [
      { kind: 'facts', title, facts: [] },
      { kind: 'findings', title, findings: [] },
      { kind: 'table', title, label: 'lock', rows: [{ label: 'a' }], columns: [{ title: 'hint', cells }], remarks: [] },
    ] as unknown as Page['blocks'];
    const text = markdown.render({ ...page, title, blocks });
    expect(text.match(/^#+ \\<img src=x\\>$/gm)).toHaveLength(4);
    expect(text).toContain('| run: `npx lockbench --strategy a\\|<b>` |');
  });

  it('escapes markup and mentions of people', () => {
    const text = rendered(markdown, result([run('single', { incidents: [nasty] })]));
    expect(text).toContain('\\<\\&\\>"');
    expect(text).toContain('\\| \\_x\\_ 100 %, a: b @\u200bsomebody');
  });
});

describe('html', () => {
  it('shows names and messages as text', () => {
    const text = rendered(html, result([run('<script>alert(1)</script>', { incidents: [nasty] })]));
    expect(text).toContain('&lt;script&gt;alert(1)&lt;/script&gt;');
    expect(text.match(/<script/g)).toHaveLength(1);
  });

  it('loads nothing from other places', () => {
    for (const page of Object.values(pages)) expect(printed(html, page)).not.toMatch(/(src|href)=|url\(|@import/);
  });

  it('shows several runs side by side', () => {
    const one = { result: result([run('single')]), histograms: () => [] };
    const other = { result: result([run('single', { contenders: 64 })]), histograms: () => [] };
    const text = printed(html, severalRunsPage([one, other]));
    expect(text).toContain('single (64 clients)');
    expect(text).toContain('These are 2 separate runs');
    expect(text).toContain('contended: 16 clients');
  });

  it('draws faults, violations and the steps that led to them', () => {
    const text = printed(html, pages['run']);
    expect(text).toContain('aria-label="Acquires per second and latency of');
    expect(text).toContain('class="fault"');
  });
});

describe('junit', () => {
  it('has a suite for each lock, and a case for each check and threshold', () => {
    const verdicts = [
      passed('accounting'),
      failed('mutual-exclusion', 3, ['who & when']),
      undecided('deadlock-freedom', 'too short'),
      failed('keys-left', 2, [], false),
    ];
    const of = result([run('single', { verdicts, thresholds }), run('redlock')]);
    const outcomes = {
      accounting: 'passed',
      'mutual-exclusion': 'failure',
      'deadlock-freedom': 'skipped',
      'keys-left': 'skipped',
      'acquire.p99<5ms': 'passed',
      'acquire.p99<1ms': 'failure',
      'extend.p99<5ms': 'failure',
      validity: 'passed',
    };
    expect(outcomesOf(runPage(of).suites[0])).toEqual(outcomes);
    const xml = parseXml(rendered(junit, of));
    expect(xml.attributes).toMatchObject({ tests: '12', failures: '3' });
    // The JUnit schema allows `skipped` only on a single suite.
    expect(xml.attributes).not.toHaveProperty('skipped');
    expect(xml.children.map(({ attributes }) => attributes.name)).toEqual(['single', 'redlock']);
    const [{ attributes, children }] = xml.children;
    expect(attributes).toMatchObject({ tests: '8', failures: '3', errors: '0', skipped: '2', time: '10.000' });
    expect(attributes.timestamp).toBe('2026-03-02T10:15:30');
    const cases = children.filter(({ name }) => name === 'testcase');
    expect(cases.map((one) => one.children[0]?.name ?? 'passed')).toEqual(Object.values(outcomes));
    expect(children.find(({ name }) => name === 'system-out')?.text).toContain('  who & when');
    const properties = children[0].children.map((one) => [one.attributes.name, one.attributes.value]);
    expect(Object.fromEntries(properties)).toMatchObject({
      seed: '3735928559',
      plan: expect.stringMatching(/plan\.json$/) as string,
    });
  });

  it('has an error if the run is not valid', () => {
    const load = { shape: 'rate', targetHz: 2000, achievedHz: 900 };
    expect(outcomesOf(runPage(result([run('single', { load })])).suites[0])['validity']).toBe('error');
  });

  it('is well-formed XML for any text', () => {
    const verdicts = [failed('mutual-exclusion', 1, [nasty]), undecided('overstay', nasty)];
    const [suite] = parseXml(rendered(junit, result([run(nasty, { verdicts })], { folder: nasty }))).children;
    expect(suite.attributes.name).toBe('<&>"\' \\u0000\\u001b]]> \ufffd \ufffd | _x_ 100 %, a: b @somebody\n\t\r');
    for (const page of Object.values(pages)) parseXml(printed(junit, page));
  });
});

describe('github', () => {
  it('has an annotation for each violation, missed threshold and invalid run', () => {
    const load = { shape: 'rate', targetHz: 2000, achievedHz: 900 };
    const verdicts = [failed('mutual-exclusion', 2, ['100 % sure', 'a, b: c'])];
    const of = result([run('redlock@quorum=2,nodes=3', { verdicts, thresholds: [met, crossed], load })]);
    const lines = rendered(github, of).trimEnd().split('\n');
    expect(lines.map((line) => line.split(' ')[0])).toEqual([
      '::error',
      '::error',
      '::warning',
      '::notice',
      '::notice',
    ]);
    expect(lines[0]).toMatch(
      /^::error title=redlock@quorum=2%2Cnodes=3%3A mutual-exclusion::two clients held the lock at the same time/,
    );
    expect(lines[0]).toContain('%0A100 %25 sure%0Aa, b: c');
    expect(lines[1]).toContain('acquire.p99<1ms::1.93ms without waiting, failed');
    expect(lines[2]).toContain('only 900 of the requested 2000');
  });

  it('says why a run ended early, and shows the main figures', () => {
    const early = result([run('single')], { partial: true, endedEarly: 'the run ended early: x' });
    expect(rendered(github, early)).toContain(
      '::warning title=lockbench%3A not complete::the run ended early: x. The results cover',
    );
    expect(rendered(github, result([run('single')]))).toMatch(
      /^::notice title=lockbench%3A single::[^\n]*0 violations found/m,
    );
  });
});

describe('github-action-benchmark', () => {
  it('has an entry for each known figure, in separate files for smaller and bigger', () => {
    const points = (reporter: Reporter, ...runs: Result['runs']) =>
      JSON.parse(rendered(reporter, result(runs))) as { name: string; value: number }[];
    const single = run('single', { repeats: [round(1, 10), round(2, 30)] });
    const found = points(smaller, single, control(3));
    expect(found[0]).toMatchObject({ name: 'single: acquire p50', unit: 'us', value: 412, range: '412..412' });
    expect(found.every(({ name, value }) => name.startsWith('single: ') && Number.isFinite(value))).toBe(true);
    expect(points(bigger, single)[0]).toMatchObject({ name: 'single: grants', value: 3120.4, range: '10..30' });
    const open = run('single', { verdicts: [undecided('mutual-exclusion', 'x')], commandsPerGrant: null });
    expect(points(smaller, open).map(({ name }) => name)).not.toContain('single: violations');
    const free = run('single', { freeKey: freeKey({ releaseWaits: 3 }), freeLockUs: 90, repeats: [round(1, 10)] });
    const uncontended = (reporter: Reporter, one: typeof free) =>
      points(reporter, one).flatMap(({ name, value }) => (name.includes('uncontended') ? `${name}=${value}` : []));
    expect([...uncontended(smaller, free), ...uncontended(bigger, free)]).toEqual(
      [
        'wait p50=600',
        'wait p99=1500',
        'p50 of 1 client=90',
        'client CPU time=70',
        'round trips=1',
        'commands=2',
        'throughput=9000',
      ].map((text) => `single: uncontended ${text}`),
    );
    expect(uncontended(smaller, single)).toEqual([]);
  });
});

describe('formats of HdrHistogram', () => {
  const locksUnderTest = ['single', 'redlock@quorum=all,client=node-redis'];
  const rounds = [1, 2];
  const recorded = latencyNames.filter((name) => name !== 'extend');
  const histogramOf = (strategy: string, name: string, of: readonly number[]): Float64Array => {
    const histogram = emptyHistogram();
    const leastNs = 1000 * (1 + locksUnderTest.indexOf(strategy) + recorded.findIndex((one) => one === name));
    if (recorded.some((one) => one === name))
      for (const number of of) for (let i = 0; i < 1000; i += 1) recordNs(histogram, leastNs * number + i * i * 7);
    return histogram;
  };
  const stored = locksUnderTest.flatMap((strategy) =>
    rounds.map((number): StoredHistograms => {
      const histograms = latencyNames.map((name) => [name, encodeHistogram(histogramOf(strategy, name, [number]))]);
      return {
        strategy,
        round: number,
        unit: 'ns',
        startMs: number * 1000,
        durationMs: 900,
        histograms: Object.fromEntries(histograms) as StoredHistograms['histograms'],
      };
    }),
  );
  const page = runPage(result([run('single')]), { histograms: () => stored });

  it('hlog can be read by HdrHistogram, and has the percentiles of all rounds', () => {
    const text = hlog.render(page);
    expect(text).toContain('#[Histogram log format version 1.3]\n#[StartTime: 1772446530.000 (seconds since epoch)]\n');
    const reader = new HistogramLogReader(text, 64);
    const read = new Map<string, ReturnType<typeof reader.nextIntervalHistogram> & object>();
    for (let one = reader.nextIntervalHistogram(); one !== null; one = reader.nextIntervalHistogram()) {
      const before = read.get(one.tag);
      if (before === undefined) read.set(one.tag, one);
      else before.add(one);
    }
    expect(read.size).toBe(2 * recorded.length);
    for (const strategy of locksUnderTest) {
      const summary = summariseLatency(histogramOf(strategy, 'wait', rounds));
      const histogram = read.get(`${strategy.replace(',', ';')}/wait`)!;
      expect(histogram.totalCount).toBe(summary.count);
      const percentiles = [50, 90, 99].map((percent) => histogram.getValueAtPercentile(percent) / 1000);
      expect(percentiles).toEqual([summary.p50, summary.p90, summary.p99]);
    }
  });

  it('hgrm has a distribution for each latency of each lock', () => {
    const sections = hgrm.render(page).split(/^(?=#\[Tag=)/m);
    expect(sections).toHaveLength(2 * recorded.length);
    const rows = sections
      .find((text) => text.startsWith('#[Tag=single/acquire,'))!
      .split('\n')
      .map((line) => line.trim().split(/ +/).map(Number))
      .filter((numbers) => numbers.length === 4 && numbers.every((value) => !Number.isNaN(value)));
    const { count, p50, p90 } = summariseLatency(histogramOf('single', 'acquire', rounds));
    expect([0.5, 0.9].map((ratio) => rows.find(([, percentile]) => percentile === ratio)?.[0])).toEqual([p50, p90]);
    expect(rows.at(-1)![2]).toBe(count);
  });
});

describe('table', () => {
  it('lists thresholds with their measured values', () => {
    const text = rendered(table, result([run('single', { thresholds })]));
    expect(text).toContain('✓ acquire.p99<5ms: 1.93ms without waiting\n');
    expect(text).toContain('✗ acquire.p99<1ms: 1.93ms without waiting, failed');
    expect(text).toContain('✗ extend.p99<5ms: failed, because nothing was recorded');
    expect(rendered(table, result([run('single')]))).not.toContain('Thresholds');
  });
});
