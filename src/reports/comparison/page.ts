/** Builds the report of a comparison of two locks, and of a calibration. */
import { describeServers } from '../../backends/describe-servers.js';
import { withFullStop } from '../../base/command-line.js';
import { exitCodes } from '../../contract/index.js';
import type { Comparison, Decided } from '../../measure/compare/checks/checks.js';
import { twoLocksComparison, type TwoLocksCheck } from '../../measure/compare/checks/of-two-locks.js';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { Metric } from '../../measure/compare/evaluate.js';
import { sides } from '../../measure/compare/plan.js';
import { sourceTexts } from '../../rules/lock-sources.js';
import { caseOf, summaryText } from '../shared/gate-words.js';
import { type Block, type ChartPoint, type Page, type JunitCase } from '../shared/page.js';
import { diagnosticOf } from '../shared/diagnostic.js';
import { bugCase } from './bug-group.js';
import { csvTableOf } from './columns.js';
import { countRows, titleOf, twoLocksStatus, twoLocksTable } from './two-locks.js';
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

function blocksOf(document: CompareDocument, comparison: Comparison<TwoLocksCheck>): readonly Block[] {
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
    twoLocksTable(document, comparison),
    ...(warnings.length === 0 ? [] : [{ kind: 'lines', lines: warnings } as const]),
    ...oldMistakes.map((one) => diagnosticOf(one, { label: 'existing bug', trace: 'detail', isDetail: true })),
    { kind: 'facts', isDetail: true, title: 'Details', facts: facts.map((text) => ({ labels: [], text })) },
  ];
}

/** Says how to get the faster of two locks, if it is a built-in one. */
function winnerTexts({ verdict, plan, exact }: CompareDocument): readonly string[] {
  if (verdict !== 'improvement' && verdict !== 'regression') return [];
  const side = verdict === 'improvement' ? 'candidate' : 'baseline';
  const failed = sides.flatMap((one) => (exact[one].violations > 0 ? plan[one].label : []));
  return plan[side].file === null ? sourceTexts(plan[side].label, failed) : [];
}

export function comparisonPage(document: CompareDocument): Page {
  const { kind, plan, verdict, exitCode, folder, environment } = document;
  const { cores, cpu, os, node } = environment;
  const comparison = twoLocksComparison(document);
  const status = twoLocksStatus(document, comparison);
  const why = document.bugs?.whyUndecided ?? null;
  const untested = why === null ? [] : [`The bug check is inconclusive: ${why}`];
  const answer = [...[...untested, speedSentence(document)].map(withFullStop), ...winnerTexts(document)];
  const blocks = blocksOf(document, comparison);
  const counts = countRows(document).map(({ label, before, now }) => `${label}: baseline ${before}, candidate ${now}`);
  return {
    title: kind === 'calibrate' ? 'Calibration' : 'Comparison',
    verdict: statusVerdict(status, status.verdict === 'PASS'),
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
        cases: comparison.checks.flatMap((check) => casesOf(check, document)),
      },
    ],
    csvTable: csvTableOf(document),
    points: verdict === 'invalid' ? [] : pointsOf(document),
  };
}

function casesOf(check: Decided<TwoLocksCheck>, document: CompareDocument): JunitCase | readonly JunitCase[] {
  if (check.kind === 'timing') return [];
  if (check.kind === 'bug') return bugCase(check);
  if (check.kind === 'search') return caseOf(check, 'validity', document.bugs?.whyUndecided ?? '');
  if (check.kind === 'exclusion') return caseOf(check, 'exclusion', violationSentence(document));
  if (check.kind === 'validity') {
    const reasons = [...document.invalid, ...(document.partial ? ['the comparison was interrupted'] : [])];
    return { ...caseOf(check, 'validity', reasons.join('; ')), evidence: [noiseSentence(document)] };
  }
  const { metric, exitCode } = check;
  const message = metric.change === null ? verdictText(metric) : `${verdictText(metric)}: ${changeText(metric)}`;
  const figures = sides.map((side) => `${labelOf(document, side)}: ${valueText(metric, side)}`);
  const reasons = exitCode === exitCodes.ok ? [] : [speedSentence(document), ...confirmationSentences(document)];
  return { ...caseOf(check, 'metric', message), name: metricTitles[metric.name], evidence: [...figures, ...reasons] };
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
