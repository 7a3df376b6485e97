import { expect, it } from 'vitest';
import type { ThresholdResult } from '../../contract/index.js';
import { sharesOf } from '../../measure/metrics/failed.js';
import { failed, failing, fault, latency, round, run, type RunChanges } from '../benchmark/testing.js';
import html from '../html.js';
import table from '../table.js';
import { sweepPage } from './page.js';
import { sweepOf } from './testing.js';
import { closingIn, overviewIn } from '../shared/testing.js';

/** Null stands for a value that was not measured. */
const pageOf = (byTtl: Record<string, RunChanges | null>) =>
  sweepPage(
    sweepOf(
      { ttl: Object.keys(byTtl) },
      ({ ttl }) => byTtl[ttl] && [run('single', { ttlMs: parseInt(ttl) * 1000, ...byTtl[ttl] })],
    ),
  );
const speed = (p99Us: number | null, throughputHz: number): RunChanges => ({
  waitUs: latency(1, p99Us, 9000),
  throughputHz,
});
const faults = [fault()];
const verdicts = [failed('mutual-exclusion', 1)];

it('prints one table with one heading, and ends with the best values', () => {
  const page = pageOf({ '1s': speed(3000, 90), '2s': { ...speed(2000, 50), cutShortJobs: 2 }, '3s': speed(4000, 70) });
  const text = table.render(page, { columns: 140, colour: false, brief: true });
  expect(text).toMatch(
    /\nsingle, contended: 16 clients, 1 key, hold 2ms, think 10ms, workload .*\n  1s .*\n  2s .*\n  3s /,
  );
  expect(text.match(/^ *--ttl /gm)).toHaveLength(1);
  expect(text.trimEnd().split('\n').slice(-3)).toEqual([
    'Lowest p99 in this run: 2.00ms with --ttl 2s (2 jobs cut short).',
    'Highest throughput in this run: 90.0/s with --ttl 1s.',
    'PASS (exit 0)',
  ]);
});

it('lets no value win through a violation, or through requests that failed', () => {
  const page = pageOf({
    '1s': { ...speed(10, 900), verdicts },
    '2s': { ...speed(20, 50), ...failing(30) },
    '3s': speed(4000, 70),
  });
  expect(closingIn(page)).toEqual([
    'Failed with --ttl 1s. Requests failed with --ttl 2s. Passed with --ttl 3s.',
    'Lowest p99 in this run: 4.00ms with --ttl 3s; not compared: --ttl 2s (requests failed).',
    'Highest throughput in this run: 70.0/s with --ttl 3s.',
  ]);
  expect(page.trends?.[0].curves[0].failed).toEqual([0]);
});

it('ranks no throughput at a given rate, and no p99 without enough samples', () => {
  const load = { shape: 'rate', targetHz: 50, achievedHz: 50 };
  const page = pageOf({ '1s': { ...speed(null, 50), load }, '2s': { ...speed(null, 50.1), load } });
  expect(closingIn(page)).toEqual(['Too few samples for a p99: use a longer --duration.']);
});

it('with a fault, passes only the values that were tested', () => {
  const page = pageOf({
    '1s': { faults, verdicts },
    '2s': { faults },
    '3s': { faults: [fault({ effective: false })] },
    '4s': { faults, contenders: 1 },
    '5s': null,
  });
  const texts = [
    'Failed with --ttl 1s. Inconclusive with --ttl 3s and 4s. Passed with --ttl 2s.',
    'Not measured: --ttl 5s.',
  ];
  expect(closingIn(page)).toEqual(texts);
  expect(overviewIn(page).status.text).toBe(texts.join(' '));
});

it('says which values met the thresholds', () => {
  const threshold = { text: 'wait.p99<1s', metric: 'wait.p99', unit: 'us', observed: 1, why: '' } as ThresholdResult;
  const met = (ok: boolean): RunChanges => ({ thresholds: [{ ...threshold, ok }] });
  expect(closingIn(pageOf({ '1s': met(true), '2s': met(true) }))).toEqual(['Passed with --ttl 1s and 2s.']);
  expect(closingIn(pageOf({ '1s': met(true), '2s': met(false) }))).toEqual([
    'Failed with --ttl 2s. Passed with --ttl 1s.',
  ]);
});

it('does not take the calls of an application for jobs that were cut short', () => {
  const calls = { calls: [], locks: [], hottestKeys: [], pool: null, servers: null, leftOut: [] };
  const changes = { ...failing(0), cutShortJobs: 100 };
  expect([run('lock', changes), run('app', { ...changes, calls })].map((one) => sharesOf(one).cutShort)).toEqual([
    1, 0,
  ]);
});

it('does not pass a value whose run ended early', () => {
  const sweep = sweepOf({ ttl: ['1s', '2s'] }, () => [run('single', { faults })]);
  const runs = sweep.runs.map((one, at) => ({ ...one, result: { ...one.result!, partial: at === 0 } }));
  expect(closingIn(sweepPage({ ...sweep, runs }))).toEqual(['Inconclusive with --ttl 1s. Passed with --ttl 2s.']);
});

it('does not pass a value that ends in WARN, and shows the result of each value before any curve', () => {
  const page = pageOf({ '1s': { faults, ...failing(30) }, '2s': { faults } });
  expect(closingIn(page)).toEqual(['Requests failed with --ttl 1s. Passed with --ttl 2s.']);
  const text = html.render(page);
  expect(text.indexOf('Result of each value')).toBeGreaterThan(0);
  expect(text.indexOf('Result of each value')).toBeLessThan(text.indexOf('<svg'));
  const results = page.blocks.find((block) => block.kind === 'table' && block.isFinding === true);
  expect(results).toMatchObject({ columns: { 0: { cells: [{ text: 'WARN' }, { text: 'PASS' }] } } });
});

it('looks for ties in the p99 and in the throughput separately', () => {
  const steady = (p99Us: number): RunChanges => ({
    ...speed(p99Us, 90),
    repeats: [1, 2, 3].map((at) => ({ ...round(at, 1000), waitUs: latency(1, p99Us, 9000), throughputHz: 90 })),
  });
  expect(closingIn(pageOf({ '1s': steady(1000), '2s': steady(9000) }))).toEqual([
    'Lowest p99 in this run: 1.00ms with --ttl 1s.',
    'No throughput is clearly the highest: 90.0/s with --ttl 1s, but this run cannot tell that from --ttl 2s.',
  ]);
});
