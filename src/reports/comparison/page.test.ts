import { describe, expect, it } from 'vitest';
import { twoLocksComparison } from '../../measure/compare/checks/of-two-locks.js';
import type { BugCheck, CompareDocument } from '../../measure/compare/document.js';
import type { WorkerSetResults } from '../../measure/compare/worker-set.js';
import { documentOf, generationsOf, plan, side, still, type World } from '../../measure/compare/testing.js';
import markdown from '../markdown.js';
import { outcomesOf, printed } from '../shared/testing.js';
import table from '../table.js';
import { comparisonPage } from './page.js';

const world = (effect: number, seed: number, more: Partial<World> = {}): WorkerSetResults[] =>
  generationsOf({ ...still, effect, ...more }, seed);

function counted(
  which: 'baseline' | 'candidate',
  change: (slice: { grants: number }) => object,
  generations = world(0, 1),
): WorkerSetResults[] {
  return generations.map((one) => ({
    ...one,
    pairs: one.pairs.map((pair) => ({ ...pair, [which]: { ...pair[which], ...change(pair[which]) } })),
  }));
}

const slower = Math.log(1.4);
const sharedKey = { plan: { ...plan, keys: 1 } };
const violated = (which: 'baseline' | 'candidate'): CompareDocument =>
  documentOf(
    counted(which, () => ({ violations: 1 })),
    sharedKey,
  );
const strict = (document: CompareDocument): CompareDocument => ({ ...document, inconclusiveFails: true });
const equivalent = documentOf(world(0, 1));
const regression = documentOf(world(slower, 1), { confirming: world(slower, 2) });
const unconfirmed = documentOf(world(slower, 1), { confirming: world(-slower, 2) });
const invalid = documentOf(world(0, 1, { generations: 3 }));
const partial = documentOf(world(0, 1, { generations: 8 }), { interrupted: true });
const calibration = documentOf(world(0, 1), { kind: 'calibrate' });
const label = 'redlock@git=main~3,quorum=all';
const labelled = { plan: { ...plan, candidate: { ...side, label } } };

describe('the test suite of a comparison', () => {
  const outcomes = (document: CompareDocument) => outcomesOf(comparisonPage(document).suites[0]);
  const throughput = (document: CompareDocument) =>
    comparisonPage(document).suites[0].cases.find(({ name }) => name === 'throughput')!;

  it('has a case for each metric, for validity and for exclusion', () => {
    expect(outcomes(equivalent)).toEqual({
      validity: 'passed',
      'mutual exclusion': 'skipped',
      throughput: 'passed',
      'acquire p50': 'passed',
      'acquire p99': 'skipped',
      'acquire and release p50': 'passed',
      'acquire and release p99': 'passed',
    });
    expect(comparisonPage(equivalent).suites).toMatchObject([
      { name: 'single (candidate) against single (baseline)', durationMs: 52_000 },
    ]);
    expect(comparisonPage(calibration).suites[0].name).toBe('single against itself');
  });

  it('fails only if a second run confirmed the regression', () => {
    expect(outcomes(regression)).toMatchObject({
      throughput: 'failure',
      'acquire p50': 'failure',
      // This metric contains the one above, so it does not fail a second time.
      'acquire and release p50': 'passed',
    });
    expect(outcomes(unconfirmed)).toMatchObject({ throughput: 'skipped', 'acquire p50': 'skipped' });
    expect(outcomes({ ...calibration, verdict: 'regression' })).toMatchObject({ throughput: 'passed' });
    const { message, evidence } = throughput(regression);
    expect(message).toMatch(/^regression: -2\d % \[/);
    expect(evidence!.at(-1)).toContain('both measurements together show throughput -2');
  });

  it('skips inconclusive metrics, or fails them with `--inconclusive fail`', () => {
    expect(outcomes(strict(unconfirmed))).toMatchObject({
      throughput: 'failure',
      'acquire p50': 'failure',
      'acquire p99': 'skipped',
    });
    expect(outcomes(strict(equivalent))).toEqual(outcomes(equivalent));
  });

  it('has an error if the comparison is not valid, and skips all metrics', () => {
    expect(outcomes(invalid)).toMatchObject({ validity: 'error', throughput: 'skipped' });
    expect(outcomes(partial)).toMatchObject({ validity: 'skipped' });
  });

  it('fails for a violation of the candidate, but not of the baseline', () => {
    expect(outcomes(violated('candidate'))).toMatchObject({ 'mutual exclusion': 'failure' });
    expect(outcomes(violated('baseline'))).toMatchObject({ 'mutual exclusion': 'passed' });
  });
});

describe('figures of a comparison', () => {
  it('have a row for each metric, and the same columns for every comparison', () => {
    const { columns, rows } = comparisonPage(regression).csvTable;
    const field = (row: (typeof rows)[number], name: string) => row[columns.indexOf(name)];
    expect(rows.map((row) => ['metric', 'unit'].map((name) => field(row, name)))).toEqual([
      ['throughput', 'hz'],
      ['acquireP50', 'us'],
      ['acquireP99', 'us'],
      ['cycleP50', 'us'],
      ['cycleP99', 'us'],
    ]);
    expect(field(rows[0], 'changeRatio')).toBe(regression.metrics[0].change!.estimate);
    const names = ['verdict', 'metricVerdict', 'candidateCommandsPerGrant'];
    expect(names.map((name) => field(rows[0], name))).toEqual(['regression', 'regression', 2]);
    const nothing = comparisonPage(documentOf([])).csvTable;
    expect(nothing.columns).toEqual(columns);
    expect(field(nothing.rows[0], 'changeRatio')).toBeNull();
  });

  it('have points for the medians of both sides, and for the ratio between them', () => {
    const { points } = comparisonPage({ ...regression, ...labelled });
    expect(points.map(({ name, unit }) => [name, unit])).toEqual([
      ['single: acquire p50', 'us'],
      ['single: cycle p50', 'us'],
      [`${label}: acquire p50`, 'us'],
      [`${label}: cycle p50`, 'us'],
      [`${label} against single: acquire p50`, 'ratio'],
      [`${label} against single: cycle p50`, 'ratio'],
    ]);
    expect(points[4].value).toBeCloseTo(1.4, 1);
    expect(points[4].range![0]).toBeLessThan(points[4].value);
    expect(comparisonPage(invalid).points).toEqual([]);
  });
});

describe('the text of a comparison', () => {
  const textOf = (document: CompareDocument): string => {
    const exitCode = document.partial ? 130 : twoLocksComparison(document).exitCode;
    return printed(table, comparisonPage({ ...document, exitCode })).replaceAll(/\s+/g, ' ');
  };
  const others = world(-0.5, 1);

  it.each<[what: string, document: CompareDocument, ...texts: (string | RegExp)[]]>([
    [
      'the result, the figures, and which changes it can detect',
      regression,
      /^FAIL single \(candidate\) against single \(baseline\): slower, \d regressions/,
      /throughput [\d,]+\/s [\d,]+\/s -2\d % \[[^\]]*\] ✗ regressed Change -2\d\.\d %, limit -4.76 %/,
      'this comparison can detect changes of at least 5.00 % (throughput)',
      '10 rounds with fresh workers. A round times each lock 20 times for 200ms',
    ],
    [
      'in its first lines that more commands were sent, and that exclusion was not checked',
      documentOf(counted('candidate', ({ grants }) => ({ commands: 3 * grants }))),
      /^PASS .* Worse, but not a failure: commands per cycle \(2.00 → 3.00\)\.\sSkipped: mutual exclusion /,
    ],
    [
      'how much a comparison without violations proves',
      documentOf(world(0, 1), sharedKey),
      /no violation .* \(violation rate below [\d.]+ %\)/,
    ],
    [
      'that the result of the candidate is less certain',
      documentOf(world(Math.log(4), 1), sharedKey),
      'this result is less certain for the candidate',
    ],
    [
      'first that there were violations',
      documentOf(
        counted('candidate', () => ({ violations: 1 }), others),
        { plan: { ...labelled.plan, keys: 1 } },
      ),
      /^FAIL redlock@git=main~3,quorum=all against single: two clients held the lock at the same time.* VIOLATED two holders 0 200 /,
    ],
    ['that only the baseline had violations', violated('baseline'), /^PASS .* The baseline violated mutual exclusion/],
    ['that a regression was not confirmed', unconfirmed, /^INCONCLUSIVE \(exit 0\) /, 'did not confirm this'],
    ['that an option makes that a failure', strict(unconfirmed), /^FAIL .* --inconclusive fail makes this a failure/],
    [
      'why there is no verdict',
      invalid,
      /^INCONCLUSIVE single/,
      'Reason: the machine stalled so often that the comparison has only 3 of the 6 rounds that it needs. Use a larger --budget',
    ],
    ['that it was interrupted', partial, /^INCONCLUSIVE single .*: interrupted/],
    [
      'from which size on changes count',
      calibration,
      /^PASS single against itself: .* ignores changes below [\d.]+ % in throughput/,
    ],
  ])('says %s', (_, document, ...texts) => {
    for (const text of texts) expect(textOf(document)).toMatch(text);
  });

  it('does not warn about fewer checks if both sides have similar numbers of grants', () => {
    expect(textOf(documentOf(world(0, 1), sharedKey))).not.toContain('less certain');
  });

  it('escapes labels in Markdown', () => {
    const text = printed(markdown, comparisonPage({ ...equivalent, ...labelled }));
    expect(text).toMatch(/^## Comparison\n\n\*\*PASS  redlock@git=main\\~3,quorum=all against single/);
    expect(text).toContain('| `throughput` |');
  });
});

describe('the bug check of two locks', () => {
  const bug = { name: 'late-release', isMistake: true, text: 'it deletes the key of the next holder' } as const;
  const noBugs = { newMistakes: [], oldMistakes: [], whyUndecided: null };

  it.each<[Partial<BugCheck>, number, RegExp, string[]]>([
    [{}, 0, /^PASS .*: no regression\. Inconclusive: acquire p99/, ['passed']],
    [{ newMistakes: [bug] }, 5, /^FAIL .*: 1 new bug\.[^]*new bug \[late-release\]/, ['passed', 'failure']],
    [{ oldMistakes: [bug] }, 0, /^PASS .*: no regression, 1 existing bug\./, ['passed', 'skipped']],
    [{ whyUndecided: 'it hangs' }, 0, /^WARN .*Inconclusive: bug check[^]*inconclusive: it hangs/, ['skipped']],
  ])('reports %j', (bugs, exitCode, summary, outcomes) => {
    const [suite] = comparisonPage({ ...documentOf(world(0, 1)), exitCode, bugs: { ...noBugs, ...bugs } }).suites;
    expect(suite.summary).toMatch(summary);
    const cases = suite.cases.filter(({ name }) => name === 'search for mistakes' || name === bug.name);
    expect(cases.map(({ outcome }) => outcome)).toEqual(outcomes);
  });
});

it('says how to get the faster of two built-in locks', () => {
  const named = {
    ...plan,
    baseline: { ...plan.baseline, label: 'single' },
    candidate: { ...plan.candidate, label: 'redlock' },
  };
  const linesOf = (effect: number, changes: Partial<CompareDocument> = {}): readonly string[] =>
    comparisonPage({
      ...documentOf(world(effect, 1), { plan: named, ...(effect > 0 && { confirming: world(effect, 2) }) }),
      ...changes,
    }).answer.flatMap((text) => text.split('--like ').slice(1));
  expect([linesOf(slower), linesOf(-slower), linesOf(0)]).toEqual([['single'], ['redlock'], []]);
  expect(linesOf(slower, { plan: { ...named, baseline: { ...named.baseline, file: 'single.mjs' } } })).toEqual([]);
  expect(linesOf(slower, { exact: violated('baseline').exact })).toEqual([]);
});
