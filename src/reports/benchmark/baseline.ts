/** Adds the comparison with a stored run to the report of a benchmark: the verdict, and a table for each lock. */
import { formatFigure, formatRate, formatUs } from '../../base/units.js';
import { inWords } from '../../base/words.js';
import type { StoredBaseline, StoredTime } from '../../contract/baseline.js';
import { costKinds, exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { asStored, ofKind, type Comparison } from '../../measure/compare/checks/checks.js';
import { storedComparison, type StoredCheck } from '../../measure/compare/checks/of-stored-run.js';
import { costLabels } from '../../rules/cost-labels.js';
import { acceptValue } from '../../rules/limits.js';
import {
  changeTable,
  countMarked,
  excessText,
  notChecked,
  notCounted,
  risesFrom,
  shortNumber,
  type ChangeRow,
} from '../shared/changes.js';
import { acceptLines } from '../comparison/metric-change.js';
import { caseOf, gateStatus, summaryText, withGateAnswer } from '../shared/gate-words.js';
import { warningsOf } from '../shared/lock-findings.js';
import type { Block, Page, Table, JunitCase } from '../shared/page.js';
import type { Status } from '../shared/status.js';
import { baselineLimits } from './baseline-limits.js';
import { throughputOf } from './run-facts.js';
import { metricCell } from './main-table.js';
import { countText } from './further-tables.js';
import { changeText, labels, shownCounts } from './history.js';
import { shortCommit } from './run-names.js';

/** Returns the baseline of each run, in the order of the runs. */
const baselinesOf = ({ baseline }: Result): readonly StoredBaseline[] =>
  baseline ? [baseline, ...(baseline.further ?? [])] : [];

const timeLabels: Readonly<Record<StoredTime, string>> = {
  freeLockUs: 'uncontended acquire p50',
  meanWaitUs: 'mean wait',
  throughputHz: 'throughput',
};

const comparisonOf = (result: Result): Comparison<StoredCheck> =>
  asStored(result.exitCode, (inconclusiveFails) => storedComparison(result, baselinesOf(result), inconclusiveFails));

function rowOf(check: Extract<StoredCheck, { kind: 'count' | 'cost' }>): ChangeRow {
  const { baseline, candidate } = check.change;
  const [cost, label] =
    check.kind === 'count'
      ? [check.change.cost, labels[check.change.name]]
      : [check.change.name, costLabels[check.change.name]];
  const kind = costKinds[cost];
  const figure = (value: number | null): string => {
    if (value === null) return notCounted;
    if (check.kind === 'count') return countText(value);
    return kind.unit === 'number' ? shortNumber(value) : formatFigure(value, kind.unit);
  };
  const row = { label, before: figure(baseline), now: figure(candidate), mark: check.state };
  if (baseline === null || candidate === null) return row;
  // The result does not record --accept, whose size may have raised the limit.
  const excess = excessText(baseline, candidate, risesFrom(kind, baseline), kind.unit, 'default limit');
  return { ...row, excess, accept: acceptValue(cost, kind, candidate) };
}

function rowsOf(
  { checks }: Comparison<StoredCheck>,
  baseline: StoredBaseline,
): Record<'counts' | 'costs', ChangeRow[]> {
  const own = ofKind(checks, 'count', 'cost').filter((check) => check.baseline === baseline);
  return {
    counts: shownCounts(baseline.counts).flatMap((shown) => own.filter(({ change }) => change === shown).map(rowOf)),
    costs: ofKind(own, 'cost').map(rowOf),
  };
}

function tableOf(comparison: Comparison<StoredCheck>, baseline: StoredBaseline, run: RunResult): Table {
  const { counts, costs, times, tenfold, slowed } = baseline;
  const rows = rowsOf(comparison, baseline);
  const timedRow = (name: StoredTime, before: string, now: string): ChangeRow => ({
    label: timeLabels[name],
    before: slowed?.includes(name) && !tenfold?.includes(name) ? '-' : before,
    now,
    mark: tenfold?.includes(name) ? 'inconclusive' : 'same',
  });
  const timed = [
    timedRow('freeLockUs', formatUs(times.freeLockUs), formatUs(run.freeKey?.acquireUs.p50 ?? null)),
    timedRow('meanWaitUs', formatUs(times.meanWaitUs), metricCell('wait.mean', run).text),
    timedRow('throughputHz', formatRate(times.throughputHz), formatRate(throughputOf(run))),
  ];
  const hasCounts = costs === undefined || counts.some(({ verdict }) => verdict !== 'unknown');
  const timedResult = tenfold === undefined ? notChecked : ({ text: 'inconclusive', level: 'warning' } as const);
  const groups = [
    ...(hasCounts ? [{ heading: 'Counted without contention', rows: rows.counts }] : []),
    ...(costs ? [{ heading: 'Simulated, so identical on every machine', rows: rows.costs }] : []),
    { heading: 'Timed in separate runs', rows: timed, result: timedResult },
  ];
  return changeTable(`stored ${baseline.strategy}`, 'candidate', groups, baselineLimits(baseline, run));
}

function timeTexts({ tenfold = [], slowed = [] }: StoredBaseline): readonly string[] {
  const namesOf = (names: readonly StoredTime[]): string => inWords(names.map((name) => timeLabels[name]));
  const worse = tenfold.some((name) => slowed.includes(name)) ? 'Possibly' : 'At least';
  const tooSlow = `${worse} 10 times worse than in the stored run: ${namesOf(tenfold)}. Separate runs cannot show whether the lock or the machine is the cause.`;
  const notComparable = `Not comparable: ${namesOf(slowed)}. lockbench itself slowed the lock in the stored run, so store a new one.`;
  return [...(tenfold.length > 0 ? [tooSlow] : []), ...(slowed.length > 0 ? [notComparable] : [])];
}

function whyUncounted({ counts, costs }: StoredBaseline): readonly string[] {
  const unknown = counts.filter(({ verdict }) => verdict === 'unknown');
  if (unknown.length === 0 || costs !== undefined) return [];
  if (unknown.length === counts.length)
    return ['Reason: only a run without --keys, --rate or --fault counts the uncontended costs.'];
  if (unknown.some(({ candidate }) => candidate === null)) return ['The candidate lacks some counts.'];
  return ['The stored run lacks some counts, so store a new one.'];
}

const hasComparedWait = ({ costs = [] }: StoredBaseline): boolean => costs.some(({ name }) => name === 'cost.wait');

function warningCount({ runs }: Result, { blocks }: Page): number {
  const ofRun = blocks.flatMap((block) => (block.kind === 'findings' ? block.findings : []));
  const ofLocks = runs.flatMap(({ lockTest }) => (lockTest ? warningsOf(lockTest) : []));
  return ofRun.filter(({ level }) => level === 'warning').length + ofLocks.length;
}

function statusFor(
  result: Result,
  comparison: Comparison<StoredCheck>,
  rows: readonly ChangeRow[],
  page: Page,
): Status {
  const { runs, exitCode } = result;
  const baselines = baselinesOf(result);
  const [{ projectCommit, startedAt }] = baselines;
  const locks = inWords(baselines.map((_, at) => runs[at].strategy));
  const commit = projectCommit === null ? '' : `${shortCommit(projectCommit)}, `;
  const counts = {
    bug: runs.flatMap(({ lockTest }) => lockTest?.findings ?? []).filter(({ isMistake }) => isMistake).length,
    regression: countMarked(rows, 'worse'),
    'failed threshold': runs.flatMap(({ thresholds }) => thresholds).filter(({ ok }) => !ok).length,
    'accepted regression': countMarked(rows, 'accepted'),
    warning: warningCount(result, page),
  };
  const trouble = page.verdict.kind === 'load-test' ? page.verdict.warning : null;
  return gateStatus(comparison, {
    exitCode,
    subject: `${locks} against the stored run (${commit}${startedAt.slice(0, 10)})`,
    result: exitCode === exitCodes.violation ? 'a safety check failed' : undefined,
    counts,
    hasWarning: trouble !== null,
    remarks: trouble === null ? [] : [trouble],
  });
}

export function withBaselineAnswer(page: Page, result: Result): Page {
  if (result.baseline === undefined) return page;
  const baselines = baselinesOf(result);
  const comparison = comparisonOf(result);
  const rows = baselines.flatMap((one) => Object.values(rowsOf(comparison, one)).flat());
  const status = statusFor(result, comparison, rows, page);
  const sentences = [...new Set(baselines.flatMap((one) => [...timeTexts(one), ...whyUncounted(one)]))];
  if (status.verdict === 'PASS' && !baselines.every(hasComparedWait))
    sentences.push('Only uncontended counts were checked, so a slower lock can pass.');
  const blocks: Block[] = baselines.map((one, at) => tableOf(comparison, one, result.runs[at]));
  if (countMarked(rows, 'worse') > 0) blocks.push({ kind: 'lines', lines: acceptLines(rows) });
  const summary = summaryText(status, sentences, blocks);
  const compared = {
    ...page,
    verdict: { kind: 'status', outcome: page.verdict.outcome, status } as const,
    answer: [...page.answer, ...sentences],
    blocks: [...blocks, ...page.blocks],
    suites: page.suites.map((suite) => ({ ...suite, summary: `${summary}\n${suite.summary}` })),
  };
  // The columns from `outcome` on are newer than those of the answer, which must keep their positions.
  return withGateAnswer(compared, comparison.answer, page.csvTable.columns.indexOf('outcome'));
}

export function baselineCases(result: Result, run = result.runs[0]): readonly JunitCase[] {
  const baseline = baselinesOf(result).at(result.runs.indexOf(run));
  if (baseline === undefined) return [];
  const own = ofKind(comparisonOf(result).checks, 'count', 'cost', 'whole').filter((one) => one.baseline === baseline);
  return own.map((check) => {
    if (check.kind === 'whole')
      return caseOf(check, 'baseline', [...timeTexts(baseline), ...whyUncounted(baseline)].join(' '));
    if (check.kind === 'count') return caseOf(check, 'baseline', changeText(check.change));
    const { label, before, now } = rowOf(check);
    return caseOf(check, 'baseline', `${label}: ${now}, and ${before} in the stored run`);
  });
}
