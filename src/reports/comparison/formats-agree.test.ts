/** The exit code, the answer, the table, JUnit and CSV of a comparison all say the same about each check. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { throughputChange } from '../../measure/compare/testing.js';
import { currentResult } from '../../stored/run.js';
import { runPage } from '../benchmark/page.js';
import type { Page } from '../shared/page.js';
import { againstPage } from './against-page.js';
import { changed, compared, rowsOf, version } from './against.testing.js';

const outcomeIn = ({ suites }: Page, wanted: string) => suites[0].cases.find(({ name }) => name === wanted)?.outcome;

function formatsOf(document: AgainstDocument, name: string, label: string, csvName = name): unknown[] {
  const page = againstPage(document);
  const { columns, rows } = page.csvTable;
  const row = rows.find((cells) => cells.includes(csvName));
  const mark = rowsOf(page)
    .find((line) => line.includes(label))
    ?.match(/regressed|inconclusive|accepted/)?.[0];
  return [
    document.exitCode,
    mark,
    outcomeIn(page, name),
    ...['verdict', 'answer'].map((one) => row?.[columns.indexOf(one)]),
  ];
}

const unconfirmed = {
  name: 'cost.wait',
  baseline: 10_000,
  candidate: 20_000,
  verdict: 'same',
  isAccepted: false,
} as const;

it('calls a rise that the seeds do not confirm inconclusive, against a revision and a stored run', () => {
  expect(formatsOf(changed({}, { costs: [unconfirmed] }), 'cost.wait', 'wait p90')).toEqual([
    0,
    'inconclusive',
    'skipped',
    'unknown',
    'not compared',
  ]);
  const run = currentResult(JSON.parse(readFileSync('test-data/screens/compare-stored-baseline.json', 'utf8')), '');
  const page = runPage({ ...run, baseline: { ...run.baseline!, costs: [unconfirmed] } });
  expect([rowsOf(page).find((line) => line.includes('wait p90')), outcomeIn(page, 'cost.wait')]).toEqual([
    expect.stringContaining('inconclusive'),
    'skipped',
  ]);
});

it.each([
  [false, [4, 'regressed', 'failure', 'worse', 'worse']],
  [true, [0, 'accepted', 'passed', 'worse', 'worse']],
])('shows a tripled CPU time in every format, with acceptance %s', (isAccepted, formats) => {
  const cpu = { baseline: 50, candidate: 150, verdict: 'worse', isAccepted, grown: [] } as const;
  expect(formatsOf(changed({ cpu }), 'CPU time', 'client CPU')).toEqual(formats);
});

it('shows worse scaling in every format', () => {
  const name = 'growth.names.keys';
  const withKeys = (large: number) => version({}, { figures: [{ name, small: 1, large, grows: large > 1 }] });
  expect(formatsOf(compared(withKeys(1), withKeys(2000)), name, 'keys left')).toEqual([
    4,
    'regressed',
    'failure',
    'worse',
    'worse',
  ]);
});

it('has an error in JUnit for a tenfold slowdown that exits with 6', () => {
  const metrics = [{ ...throughputChange(-0.95), unit: 'hz', baseline: 100, candidate: 5, floor: 0.25 } as const];
  const part = { keys: 'free', verdict: 'invalid', why: 'noise', metrics, folder: null } as const;
  const document = changed({ realTime: [{ ...part, violations: { baseline: 0, candidate: 0 } }] });
  expect(formatsOf(document, 'free keys', 'throughput, uncontended', 'free keys: throughput')).toEqual([
    6,
    'inconclusive',
    'error',
    'unknown',
    'not compared',
  ]);
});
