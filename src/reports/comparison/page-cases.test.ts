/** The parts of the report of `compare` that programs read: test cases, properties, points and columns. */
import { expect, it } from 'vitest';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { ChangeVerdict, Metric } from '../../measure/compare/evaluate.js';
import { pairOf, repeated, setOf, setsOf } from '../../measure/compare/steady.testing.js';
import { documentOf, plan, side } from '../../measure/compare/testing.js';
import { csvRowsOf, linesOf, remarksOf } from '../shared/lines.testing.js';
import { linesLabelled } from './against.testing.js';
import { comparisonPage } from './page.js';
import { confirmationSentences, noiseSentence, speedSentence, violationSentence } from './words.js';
import { statusIn } from '../shared/testing.js';

const named = { ...plan, seed: 7, baseline: { ...side, label: 'old' }, candidate: { ...side, label: 'new' } };
const sets = setsOf(6, { locks: 800, cycleP50Us: null, unsettled: 1 });
const regression: CompareDocument = { ...documentOf(sets, { plan: named, confirming: sets }), exitCode: 4 };
const pageOf = (more: Partial<CompareDocument> = {}) => comparisonPage({ ...regression, ...more });
const withVerdict = (verdict: ChangeVerdict): Metric[] => regression.metrics.map((one) => ({ ...one, verdict }));

it('has a suite with the answer, the counts and a case for each check', () => {
  const { cases, ...suite } = pageOf().suites[0];
  expect(suite).toEqual({
    name: 'new against old',
    summary: expect.stringMatching(/^FAIL [^]*commands per cycle: baseline 2.00, candidate 2.00[^]*12 locks/) as string,
    durationMs: 4800,
    properties: {
      kind: 'compare',
      seed: 7,
      document: 'results/one/compare.json',
      lockbench: '0',
      baseline: 'old',
      candidate: 'new',
      verdict: 'regression',
      exitCode: 4,
      partial: false,
    },
  });
  expect(cases.slice(0, 3)).toEqual([
    { name: 'validity', group: 'validity', outcome: 'passed', message: '', evidence: [noiseSentence(regression)] },
    { name: 'mutual exclusion', group: 'exclusion', outcome: 'skipped', message: violationSentence(regression) },
    {
      name: 'throughput',
      group: 'metric',
      outcome: 'failure',
      message: 'regression: -20 % [-20, -20]',
      evidence: ['old: 5,000/s', 'new: 4,000/s', speedSentence(regression), ...confirmationSentences(regression)],
    },
  ]);
});

const together = (metrics: readonly Metric[]) => ({ confirmation: { ...regression.confirmation!, metrics } });
const failsIfOpen = { verdict: 'inconclusive', inconclusiveFails: true } as const;
const gated = ['throughput', 'acquire p50', 'acquire p99'];

it.each<[string, Partial<CompareDocument>, string[]]>([
  ['only one regression is confirmed', { metrics: withVerdict('regression') }, ['throughput']],
  ['only the second measurement has more', together(withVerdict('regression')), ['throughput']],
  ['the confirmation has no figures', { metrics: withVerdict('regression'), ...together([]) }, gated],
  ['open metrics are allowed', { verdict: 'inconclusive', metrics: withVerdict('inconclusive') }, []],
  ['open metrics fail', { ...failsIfOpen, metrics: withVerdict('inconclusive') }, ['throughput', 'acquire p50']],
  ['unconfirmed metrics fail', { ...failsIfOpen, metrics: withVerdict('regression') }, gated],
  ['no metric is open', { ...failsIfOpen, metrics: withVerdict('equivalent') }, []],
  ['the verdict is not open', { ...failsIfOpen, verdict: 'improvement', metrics: withVerdict('inconclusive') }, []],
])('fails the right metrics if %s', (_, more, names) => {
  const failed = pageOf(more).suites[0].cases.filter(({ outcome }) => outcome === 'failure');
  expect(failed.map(({ name }) => name)).toEqual(names);
});

it('says that an interrupted comparison is partial and was not stored', () => {
  expect(pageOf({ partial: true, folder: null })).toMatchObject({
    partial: 'the comparison did not finish, so its results are based on fewer measurements than planned',
    suites: [{ properties: { document: 'not stored', partial: true } }],
  });
});

it('counts and shows the warnings, and folds the details', () => {
  const page = pageOf({ warnings: ['a clock is slow'] });
  expect(statusIn(page).text).toContain('2 warnings');
  expect([linesLabelled(page, 'Warning').at(-1)?.text, page.blocks.at(-1)?.isDetail]).toEqual([
    'a clock is slow',
    true,
  ]);
});

it('has points only for known figures, and rounds a ratio to four places', () => {
  const change = { estimate: 0.123456, low: -0.05, high: 0.3 };
  const metrics = regression.metrics.map((one) =>
    one.name === 'acquireP50' ? { ...one, candidate: 450, change } : one,
  );
  const same = { better: 'smaller', extra: 'each lock was measured 120 times for 200 ms, random seed 7' };
  expect(pageOf({ metrics }).points).toEqual([
    { ...same, name: 'old: acquire p50', unit: 'us', value: 400 },
    { ...same, name: 'old: cycle p50', unit: 'us', value: 900 },
    { ...same, name: 'new: acquire p50', unit: 'us', value: 450 },
    { ...same, name: 'new against old: acquire p50', unit: 'ratio', value: 1.1235, range: [0.95, 1.3] },
  ]);
  expect(csvRowsOf(pageOf({ metrics }))[1]).toMatchObject({ changeLowRatio: -0.05, changeHighRatio: 0.3 });
});

it('gives no verdict for any metric of an invalid comparison', () => {
  const page = pageOf({ verdict: 'invalid', invalid: ['a', 'b'] });
  const marks = linesOf(page.blocks[0]).map((line) => line.split(' | ').at(-1));
  expect(marks.slice(1, 4)).toEqual(repeated(3, 'inconclusive [warning]'));
  expect(csvRowsOf(page)[2]).toMatchObject({ invalid: 'a; b', changeLowRatio: null, changeHighRatio: null });
});

it('explains why counts under contention are not compared', () => {
  expect(remarksOf(comparisonPage(documentOf(sets, { plan: { ...plan, keys: 1 } })).blocks[0]).at(-1)).toMatch(
    /^Counts are not compared under contention/,
  );
});

it('keeps violations without checked grants, and leaves an unknown count empty', () => {
  const document = documentOf([setOf([pairOf({ violations: 3 })])]);
  const baseline = { ...document.exact.baseline, commandsPerGrant: null, roundTripsPerGrant: null };
  expect(csvRowsOf(comparisonPage({ ...document, exact: { ...document.exact, baseline } }))[0]).toMatchObject({
    candidateViolations: 3,
    baselineCommandsPerGrant: null,
    baselineRoundTripsPerGrant: null,
  });
});
