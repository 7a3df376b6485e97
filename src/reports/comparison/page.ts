/** Builds the report of a comparison of two locks, and of a calibration. */
import { describeServers } from '../../backends/describe-servers.js';
import { withFullStop } from '../../base/command-line.js';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { Metric } from '../../measure/compare/evaluate.js';
import { sides } from '../../measure/compare/plan.js';
import { summaryText } from '../shared/gate-words.js';
import { type Block, type ChartPoint, type Page, type JunitCase } from '../shared/page.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { bugCase } from './against-exports.js';
import { csvTableOf } from './columns.js';
import { countRows, isProven, timedMarkOf, titleOf, twoLocksStatus, twoLocksTable } from './two-locks.js';
import {
  changeText,
  confirmationSentences,
  labelOf,
  methodSentences,
  metricTitles,
  noiseSentence,
  speedSentence,
  valueText,
  verdictText,
  violationSentence,
  warningTexts,
} from './words.js';
import { statusVerdict } from '../shared/verdict.js';
import { placeOf } from '../shared/tested-on.js';

function serversText({ plan, environment }: CompareDocument): string {
  const place = placeOf(environment.servers.find(({ isInContainer }) => isInContainer) ?? {});
  const [baseline, candidate] = sides.map((side) => describeServers(plan[side]));
  if (baseline === candidate) return `Tested on ${baseline}${place}.`;
  return `Tested on ${baseline} (baseline) and ${candidate} (candidate)${place === '' ? '' : `, with servers${place}`}.`;
}

function blocksOf(document: CompareDocument): readonly Block[] {
  const warnings = warningTexts(document).map((text) => ({ label: 'Warning', text }));
  const facts = [
    ...confirmationSentences(document),
    violationSentence(document),
    ...methodSentences(document),
    noiseSentence(document),
  ];
  const { newMistakes = [], oldMistakes = [] } = document.bugs ?? {};
  return [
    ...newMistakes.map((one, at) => diagnosticOf(one, { label: 'new bug', trace: at === 0 ? 'shown' : 'detail' })),
    twoLocksTable(document),
    ...(warnings.length === 0 ? [] : [{ kind: 'lines', lines: warnings } as const]),
    ...oldMistakes.map((one) => diagnosticOf(one, { label: 'existing bug', trace: 'detail', isDetail: true })),
    { kind: 'facts', isDetail: true, title: 'Details', facts: facts.map((text) => ({ labels: [], text })) },
  ];
}

export function comparisonPage(document: CompareDocument): Page {
  const { kind, plan, verdict, exitCode, folder, environment } = document;
  const { cores, cpu, os, node } = environment;
  const status = twoLocksStatus(document);
  const why = document.bugs?.whyUndecided ?? null;
  const untested = why === null ? [] : [`The bug check is inconclusive: ${why}`];
  const answer = [...untested, speedSentence(document)].map(withFullStop);
  const blocks = blocksOf(document);
  const counts = countRows(document).map(({ label, before, now }) => `${label}: baseline ${before}, candidate ${now}`);
  return {
    title: kind === 'calibrate' ? 'Calibration' : 'Comparison',
    verdict: statusVerdict(status, exitCode, status.verdict === 'PASS'),
    answer,
    gaps: [serversText(document)],
    intro: sides.map((side) => `${side}: ${labelOf(document, side)}`),
    blocks,
    repeat: null,
    environment: `${cores} cores, ${cpu}, ${os}, Node ${node}.`,
    startedAt: document.startedAt,
    partial: document.partial
      ? 'the comparison did not finish, so its results are based on fewer measurements than planned'
      : null,
    folder,
    document,
    suites: [
      {
        name: titleOf(document),
        summary: summaryText(status, [...answer, ...counts, violationSentence(document)], blocks),
        durationMs: measuredMs(document),
        properties: {
          kind,
          seed: document.seed,
          document: folder === null ? 'not stored' : `${folder}/compare.json`,
          lockbench: environment.lockbench,
          baseline: plan.baseline.label,
          candidate: plan.candidate.label,
          verdict,
          exitCode,
          partial: document.partial,
        },
        cases: casesOf(document),
      },
    ],
    csvTable: csvTableOf(document),
    points: verdict === 'invalid' ? [] : pointsOf(document),
  };
}

const passedUnless = (isSkipped: boolean): JunitCase['outcome'] => (isSkipped ? 'skipped' : 'passed');

/** Converts metrics and checks to test cases for CI. Only results that cause a non-zero exit code are failures. */
function casesOf(document: CompareDocument): readonly JunitCase[] {
  const { invalid, partial, exact, metrics } = document;
  const { violations, checked } = exact.candidate;
  return [
    {
      name: 'validity',
      group: 'validity',
      outcome: invalid.length > 0 ? 'error' : passedUnless(partial),
      message: [...invalid, ...(partial ? ['the comparison was interrupted'] : [])].join('; '),
      evidence: [noiseSentence(document)],
    },
    {
      name: 'mutual exclusion',
      group: 'exclusion',
      outcome: violations > 0 ? 'failure' : passedUnless(checked === 0),
      message: violationSentence(document),
    },
    ...bugCases(document),
    ...metrics.map((metric) => metricCase(document, metric)),
  ];
}

function bugCases({ bugs, inconclusiveFails }: CompareDocument): readonly JunitCase[] {
  if (bugs === undefined) return [];
  const ifUndecided = inconclusiveFails ? 'failure' : 'skipped';
  return [
    {
      name: 'search for mistakes',
      group: 'validity',
      outcome: bugs.whyUndecided === null ? 'passed' : ifUndecided,
      message: bugs.whyUndecided ?? '',
    },
    ...bugs.newMistakes.map((one) => bugCase(one, 'failure', 'new bug: ')),
    ...bugs.oldMistakes.map((one) => bugCase(one, 'skipped', 'existing bug: ')),
  ];
}

function metricCase(document: CompareDocument, metric: Metric): JunitCase {
  const isFailure = isProven(document, metric) || isOpenAndFails(document, metric);
  const isInconclusive = document.verdict === 'invalid' || timedMarkOf(document, metric) === 'inconclusive';
  const figures = sides.map((side) => `${labelOf(document, side)}: ${valueText(metric, side)}`);
  return {
    name: metricTitles[metric.name],
    group: 'metric',
    outcome: isFailure ? 'failure' : passedUnless(isInconclusive),
    message: metric.change === null ? verdictText(metric) : `${verdictText(metric)}: ${changeText(metric)}`,
    evidence: [...figures, ...(isFailure ? [speedSentence(document), ...confirmationSentences(document)] : [])],
  };
}

/**
 * Returns whether `--inconclusive fail` turns this metric into a failure. An inconclusive p99 is exempt, because p99 is
 * too noisy.
 */
function isOpenAndFails(
  { verdict, inconclusiveFails }: CompareDocument,
  { name, gated, verdict: own }: Metric,
): boolean {
  if (!gated || verdict !== 'inconclusive' || !inconclusiveFails) return false;
  return own === 'regression' || (own === 'inconclusive' && !name.endsWith('P99'));
}

/** Names of the exported chart lines. Do not change them, because github-action-benchmark stores values by name. */
const chartTitles: Readonly<Partial<Record<Metric['name'], string>>> = {
  acquireP50: 'acquire p50',
  cycleP50: 'cycle p50',
};

/**
 * Returns the values for charts: the median latency of both locks, and their ratio. The ratio is more reliable, because
 * a slow machine affects both locks.
 */
function pointsOf(document: CompareDocument): readonly ChartPoint[] {
  const { generations, design, seed, metrics } = document;
  const extra = `each lock was measured ${generations.length * design.slices} times for ${design.sliceMs} ms, random seed ${seed}`;
  const medians = metrics.flatMap((metric) => {
    const title = chartTitles[metric.name];
    return title === undefined ? [] : { ...metric, title };
  });
  return [
    ...sides.flatMap((side) =>
      medians.flatMap((metric): ChartPoint[] => {
        const { title, unit, [side]: value } = metric;
        if (value === null) return [];
        return [{ better: 'smaller', name: `${labelOf(document, side)}: ${title}`, unit, value, extra }];
      }),
    ),
    ...medians.flatMap(({ title, change }): ChartPoint[] => {
      if (change === null) return [];
      const { estimate, low, high } = change;
      const [value, from, to] = [estimate, low, high].map((one) => Number((1 + one).toFixed(4)));
      const name = `${titleOf(document)}: ${title}`;
      return [{ better: 'smaller', name, unit: 'ratio', value, range: [from, to], extra }];
    }),
  ];
}

function measuredMs({ generations, confirming }: CompareDocument): number {
  const pairs = [...generations, ...confirming].flatMap((one) => one.pairs);
  return pairs.reduce((sum, { baseline, candidate }) => sum + baseline.windowMs + candidate.windowMs, 0);
}
