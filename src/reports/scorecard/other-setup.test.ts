import { expect, it } from 'vitest';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Table } from '../shared/page.js';
import { cell, cleanSearch, event, pageOf, row } from './cards.testing.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { loadOfBenchmark } from '../../scorecard/benchmark.js';

const catalogue = await openCatalogue();
const own = row(
  'ours',
  [
    event('server dies', 'held', { outageMs: 4700 }),
    event('server falls silent', 'held', { outageMs: 2000 }),
    event('lock lost', 'BROKEN', { fault: 'story', term: 'NOT ABORTED' }),
    event('holder crashes', 'held', { fault: 'crash-holder', outageMs: 10_200 }),
    cell('restart-empty', 'BROKEN'),
  ],
  { lockTest: cleanSearch },
);
const forever = { outcome: 'no lock', why: 'The key has no expiry.' } as const;
const setnx = row('setnx', [
  event('server dies', 'no lock', { prediction: forever }),
  event('holder crashes', 'no lock', { fault: 'crash-holder', prediction: forever }),
  cell('restart-empty', 'BROKEN'),
]);

const tablesOf = (rows: ScorecardRow[]): Table[] => pageOf(rows).blocks.filter((block) => block.kind === 'table');
const linesOf = ({ rows, columns }: Table): string[] =>
  rows.map(({ label }, at) => [label, ...columns.map(({ cells }) => cells[at].text)].join(' | '));

it('gives all rows of the first table the same faults, including a crashed holder', () => {
  const [first] = tablesOf([own, setnx]);
  expect(linesOf(first)).toEqual([
    'ours | 1 | down 10.2s | stays down | empty restart',
    'setnx | 1 | stays locked | stays down | empty restart',
  ]);
  expect(first.columns[1].cells.map(({ value }) => value)).toEqual([10_200, Number.MAX_SAFE_INTEGER]);
});

it('shows what a lock on one server did with a replica only in rows that say so', () => {
  const lines = tablesOf([own, setnx]).flatMap(linesOf);
  expect(lines).toEqual(
    expect.arrayContaining([
      'A primary dies permanently | stays down | blocked',
      '  + with a replica | down 4.7s | n/a',
      'A primary stops responding, with a replica | down 2.0s',
    ]),
  );
  const [client, server] = tablesOf([own]).filter(({ title }) => title?.startsWith('Your lock'));
  expect([client.rows.at(-1)?.label, server.rows[0].label]).toEqual(['Holder crashes', 'A primary dies permanently']);
});

it('names the worst result and a missed prediction on the first screen', () => {
  const surprise = cell('clock-jump', 'held', { prediction: { outcome: 'BROKEN', why: 'The key expires.' } });
  expect(pageOf([own, { ...setnx, cells: [surprise] }]).answer).toEqual(
    expect.arrayContaining([
      'Its worst result, in "a primary restarts empty": two clients held the lock at the same time.',
      `Not as predicted, so see "Unexpected results": setnx in "a primary's clock jumps".`,
    ]),
  );
});

it('recommends nothing after an interruption', () => {
  const titlesOf = (partial: boolean) =>
    pageOf([setnx], { partial }).blocks.map((block) => 'title' in block && block.title);
  expect([false, true].map((partial) => titlesOf(partial).includes('Recommendation'))).toEqual([true, false]);
});

it('shows the latency across zones in the first table', () => {
  const figures = {
    p99Us: 90_000,
    isLowerBound: false,
    freeLockUs: 35_000,
    failedShare: 0,
    thresholds: [],
    warnings: [],
  };
  const measured = { ...setnx, benchmark: { outcome: 'measured', figures: { ...figures, waiter: 'own' } } } as const;
  const plan = resolvePlan({ strategy: 'single', zones: '2ms,35ms' }, catalogue, 1);
  const [first] = pageOf([measured], { benchmark: loadOfBenchmark(plan) }).blocks.filter((one) => one.kind === 'table');
  expect(linesOf(first)[0]).toMatch(/^setnx \| 1 \| 35.0ms \| stays locked/);
  expect(first.remarks[0]).toMatch(/^Measured across zones with round trips of 2ms and 35ms\.$/);
});

it('does not count two holders with an added replica against a lock on one server', () => {
  const [first] = tablesOf([{ ...own, cells: [event('server dies', 'BROKEN'), cell('clock-jump', 'BROKEN')] }]);
  expect(first.columns.at(-1)?.cells[0].text).toBe('clock jump');
});

it('recommends by the acquire time across zones that the table shows', () => {
  const across = (name: string, freeLockUs: number, p99Us: number): ScorecardRow => {
    const figures = { p99Us, isLowerBound: false, freeLockUs, failedShare: 0, thresholds: [], warnings: [] };
    const benchmark = { outcome: 'measured', figures: { ...figures, waiter: 'lockbench' } } as const;
    return row(name, [cell('clock-jump', 'held')], { benchmark });
  };
  const plan = resolvePlan({ strategy: 'single', zones: '2ms,35ms' }, catalogue, 1);
  const rows = [across('far', 90_000, 100_000), across('near', 2000, 100_000)];
  expect(pageOf(rows, { benchmark: loadOfBenchmark(plan) }).answer[0]).toContain('use near');
});
