import type { CompareDocument } from '../../measure/compare/document.js';
import { comparisonInFirstVersion, comparisonWithEarlierNames } from '../../measure/compare/earlier-fields.js';
import type { Metric } from '../../measure/compare/judge.js';
import { sides } from '../../measure/compare/plan.js';
import { outcomeOf, type ChartPoint, type Page, type Table, type TestCase } from '../shared/page.js';
import { csvTableOf } from './columns.js';
import {
  changeText,
  countRows,
  failureSentences,
  figureText,
  labelOf,
  methodSentences,
  metricTitles,
  noiseSentence,
  speedSentence,
  verdictText,
  violatedSentence,
  violationSentence,
} from './words.js';
import { changeTable } from '../shared/changes.js';
import { describeServers } from '../../backends/describe-servers.js';

export function comparisonPage(document: CompareDocument): Page {
  const { kind, plan, verdict, exitCode, folder, environment } = document;
  const { cores, cpu, os, node } = environment;
  const answer = [...violatedSentence(document), speedSentence(document)];
  const counts = [...failureSentences(document), violationSentence(document)];
  const costs = countRows(document);
  const costRemark = document.exact.comparable
    ? 'Counts hold on any machine. They do not fail this comparison.'
    : 'Counts are not judged, because clients that wait for a lock send a random number of commands.';
  const facts = [...counts, ...methodSentences(document), noiseSentence(document), ...document.warnings];
  return {
    title: kind === 'calibrate' ? 'Calibration' : 'Comparison',
    outcome: outcomeOf(exitCode, verdict !== 'inconclusive'),
    answer,
    gaps: [...new Set(sides.map((side) => `Tested on ${describeServers(document.plan[side])}.`))],
    intro: sides.map((side) => `${side}: ${labelOf(document, side)}`),
    blocks: [
      figuresOf(document),
      changeTable('baseline', 'candidate', costs, [costRemark]),
      { kind: 'facts', isDetail: true, title: 'Details', facts: facts.map((text) => ({ labels: [], text })) },
    ],
    repeat: null,
    environment: `${cores} cores, ${cpu}, ${os}, Node ${node}.`,
    startedAt: document.startedAt,
    partial: document.partial
      ? 'the comparison did not finish, so its results are based on fewer measurements than planned'
      : null,
    folder,
    document: comparisonWithEarlierNames(document),
    firstVersion: () => comparisonInFirstVersion(document),
    suites: [
      {
        name: titleOf(document),
        summary: [
          ...answer,
          ...costs.map(([title, before, now]) => `${title}: baseline ${before}, candidate ${now}`),
          ...counts,
        ].join('\n'),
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

function figuresOf(document: CompareDocument): Table {
  const { metrics, verdict } = document;
  const column = (title: string, textOf: (metric: Metric) => string): Table['columns'][number] => {
    return { title, cells: metrics.map((metric) => ({ text: textOf(metric) })) };
  };
  return {
    kind: 'table',
    label: 'metric',
    rows: metrics.map(({ name }) => ({ label: metricTitles[name] })),
    columns: [
      ...sides.map((side) => column(side, (metric) => figureText(metric, metric[side]))),
      column('change [95 %]', changeText),
      column('verdict', (metric) =>
        verdict === 'invalid' && metric.change !== null ? 'no verdict' : verdictText(metric),
      ),
    ],
    remarks: [
      'The change compares measurements that directly followed each other. The values in brackets are its 95 % confidence interval.',
    ],
  };
}

/** Returns text such as `redlock against single`, or `single against itself`. */
function titleOf(document: CompareDocument): string {
  if (document.kind === 'calibrate') return `${document.plan.baseline.label} against itself`;
  return `${labelOf(document, 'candidate')} against ${labelOf(document, 'baseline')}`;
}

/** Converts metrics and checks to test cases for CI. Only results that cause a non-zero exit code are failures. */
function casesOf(document: CompareDocument): readonly TestCase[] {
  const { invalid, partial, exact, metrics } = document;
  const { violations, checked } = exact.candidate;
  return [
    {
      name: 'validity',
      group: 'validity',
      outcome: invalid.length > 0 ? 'error' : partial ? 'skipped' : 'passed',
      message: [...invalid, ...(partial ? ['the comparison was interrupted'] : [])].join('; '),
      evidence: [noiseSentence(document)],
    },
    {
      name: 'mutual exclusion',
      group: 'exclusion',
      outcome: violations > 0 ? 'failure' : checked === 0 ? 'skipped' : 'passed',
      message: violationSentence(document),
    },
    ...metrics.map((metric) => metricCase(document, metric)),
  ];
}

function metricCase(document: CompareDocument, metric: Metric): TestCase {
  const isFailure = isProven(document, metric) || isOpenAndFails(document, metric);
  const figures = sides.map((side) => `${labelOf(document, side)}: ${figureText(metric, metric[side])}`);
  return {
    name: metricTitles[metric.name],
    group: 'metric',
    outcome: document.verdict === 'invalid' ? 'skipped' : isFailure ? 'failure' : 'passed',
    message: metric.change === null ? verdictText(metric) : `${verdictText(metric)}: ${changeText(metric)}`,
    evidence: [...figures, ...(isFailure ? [speedSentence(document)] : [])],
  };
}

function isProven({ verdict, confirmation }: CompareDocument, { name, gated, verdict: own }: Metric): boolean {
  if (!gated || verdict !== 'regression' || own !== 'regression') return false;
  const together = confirmation?.metrics.find((one) => one.name === name);
  return together === undefined || together.verdict === 'regression';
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
