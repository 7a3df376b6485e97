/** Adds the comparison with a stored run to the report of a benchmark: the verdict, and a table for each lock. */
import { formatFigure, formatRate, formatUs } from '../../base/units.js';
import { inWords } from '../../base/words.js';
import type { CostChange, CountChange, StoredBaseline, StoredTime } from '../../contract/baseline.js';
import { costKinds, exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { isFailure } from '../../measure/compare/against-document.js';
import { isUnconfirmedRise } from '../../measure/compare/cost-changes.js';
import { hasComparedNothing, storedRunAnswer } from '../../measure/compare/gate-answer.js';
import { costLabels } from '../../rules/cost-labels.js';
import { acceptValue } from '../../rules/limits.js';
import {
  changeTable,
  excessText,
  notChecked,
  notCounted,
  risesFrom,
  shortNumber,
  type ChangeRow,
} from '../shared/changes.js';
import { gateStatus, summaryText, withGateAnswer } from '../shared/gate-words.js';
import { warningsOf } from '../shared/lock-findings.js';
import type { Block, Page, Table, JunitCase } from '../shared/page.js';
import type { Status } from '../shared/status.js';
import { baselineLimits } from './baseline-limits.js';
import { throughputOf } from './run-facts.js';
import { metricCell } from './main-table.js';
import { countText } from './further-tables.js';
import { changeText, labels, shownCounts } from './history.js';
import { shortCommit } from './run-names.js';

/** The names of the JUnit test cases, which CI servers use as identifiers. */
const caseNames: Readonly<Record<CountChange['name'], string>> = {
  acquireRoundTrips: 'round trips to lock',
  releaseRoundTrips: 'round trips to unlock',
  roundTripsPerGrant: 'round trips to lock and unlock',
  commandsPerGrant: 'commands to lock and unlock',
};

/** Returns the baseline of each run, in the order of the runs. */
const baselinesOf = ({ baseline }: Result): readonly StoredBaseline[] =>
  baseline ? [baseline, ...(baseline.further ?? [])] : [];

const timeLabels: Readonly<Record<StoredTime, string>> = {
  freeLockUs: 'uncontended acquire p50',
  meanWaitUs: 'mean wait',
  throughputHz: 'throughput',
};

type Change = Omit<CountChange, 'name'>;

const asChange = ({ name, baseline, candidate, verdict, isAccepted }: CostChange): Change => ({
  cost: name,
  baseline,
  candidate,
  verdict: verdict === 'worse' && isAccepted ? 'accepted' : verdict,
});

const countsWith = (result: Result, wanted: CountChange['verdict']): readonly Change[] =>
  baselinesOf(result)
    .flatMap(({ counts, costs = [] }) => [...shownCounts(counts), ...costs.map(asChange)])
    .filter(({ verdict }) => verdict === wanted);

const acceptOf = ({ cost, candidate }: Change): string => acceptValue(cost, costKinds[cost], candidate);

function changeRow(label: string, change: Change, format: (value: number) => string): ChangeRow {
  const { cost, baseline, candidate, verdict } = change;
  const figure = (value: number | null): string => (value === null ? notCounted : format(value));
  const mark = verdict === 'unknown' ? 'inconclusive' : verdict;
  const row = { label, before: figure(baseline), now: figure(candidate), mark } as const;
  if (baseline === null || candidate === null) return row;
  // The result does not record --accept, whose size may have raised the limit.
  const excess = excessText(
    baseline,
    candidate,
    risesFrom(costKinds[cost], baseline),
    costKinds[cost].unit,
    'default limit',
  );
  return { ...row, excess, accept: acceptOf(change) };
}

const countRow = (change: CountChange): ChangeRow => changeRow(labels[change.name], change, countText);

function costRow(change: CostChange): ChangeRow {
  const { unit } = costKinds[change.name];
  const format = (value: number): string => (unit === 'number' ? shortNumber(value) : formatFigure(value, unit));
  const row = changeRow(costLabels[change.name], asChange(change), format);
  return isUnconfirmedRise(change) ? { ...row, mark: 'inconclusive' } : row;
}

function tableOf(baseline: StoredBaseline, run: RunResult): Table {
  const { counts, costs, times, tenfold } = baseline;
  const timedRow = (name: StoredTime, before: string, now: string): ChangeRow => ({
    label: timeLabels[name],
    before,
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
    ...(hasCounts ? [{ heading: 'Counted without contention', rows: shownCounts(counts).map(countRow) }] : []),
    ...(costs ? [{ heading: 'Simulated, so identical on every machine', rows: costs.map(costRow) }] : []),
    { heading: 'Timed in separate runs', rows: timed, result: timedResult },
  ];
  return changeTable(`stored ${baseline.strategy}`, 'candidate', groups, baselineLimits(baseline, run));
}

function tenfoldTexts({ tenfold }: StoredBaseline): readonly string[] {
  if (tenfold === undefined) return [];
  const names = inWords(tenfold.map((name) => timeLabels[name]));
  return [
    `At least 10 times worse than in the stored run: ${names}. Separate runs cannot show whether the lock or the machine is the cause.`,
  ];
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

function statusFor(result: Result, { projectCommit, startedAt }: StoredBaseline, page: Page): Status {
  const { runs, exitCode } = result;
  const baselines = baselinesOf(result);
  const locks = inWords(baselines.map((_, at) => runs[at].strategy));
  const commit = projectCommit === null ? '' : `${shortCommit(projectCommit)}, `;
  const counts = {
    bug: runs.flatMap(({ lockTest }) => lockTest?.findings ?? []).filter(({ isMistake }) => isMistake).length,
    regression: countsWith(result, 'worse').length,
    'failed threshold': runs.flatMap(({ thresholds }) => thresholds).filter(({ ok }) => !ok).length,
    'accepted regression': countsWith(result, 'accepted').length,
    warning: warningCount(result, page),
  };
  const trouble = page.verdict.kind === 'load-test' ? page.verdict.warning : null;
  const failsAsInconclusive = exitCode === exitCodes.threshold && counts.regression + counts['failed threshold'] === 0;
  return gateStatus(storedRunAnswer(result, baselines), {
    exitCode,
    subject: `${locks} against the stored run (${commit}${startedAt.slice(0, 10)})`,
    result: exitCode === exitCodes.violation ? 'a safety check failed' : undefined,
    counts,
    hasWarning: trouble !== null,
    remarks: [
      ...(trouble === null ? [] : [trouble]),
      ...(failsAsInconclusive ? ['--inconclusive fail makes this a failure'] : []),
    ],
  });
}

export function withBaselineAnswer(page: Page, result: Result): Page {
  if (result.baseline === undefined) return page;
  const baselines = baselinesOf(result);
  const status = statusFor(result, result.baseline, page);
  const sentences = [...new Set(baselines.flatMap((one) => [...tenfoldTexts(one), ...whyUncounted(one)]))];
  if (status.verdict === 'PASS' && !baselines.every(hasComparedWait))
    sentences.push('Only uncontended counts were checked, so a slower lock can pass.');
  const blocks: Block[] = baselines.map((one, at) => tableOf(one, result.runs[at]));
  const accept = [...new Set(countsWith(result, 'worse').map(acceptOf))];
  if (accept.length > 0) {
    const line = { label: 'Accept', text: 'If this change is intended, add:', code: `--accept ${accept.join()}` };
    blocks.push({ kind: 'lines', lines: [line] });
  }
  const summary = summaryText(status, sentences, blocks);
  const compared = {
    ...page,
    verdict: { kind: 'status', outcome: page.verdict.outcome, status } as const,
    answer: [...page.answer, ...sentences],
    blocks: [...blocks, ...page.blocks],
    suites: page.suites.map((suite) => ({ ...suite, summary: `${summary}\n${suite.summary}` })),
  };
  // The columns from `outcome` on are newer than those of the answer, which must keep their positions.
  return withGateAnswer(compared, storedRunAnswer(result, baselines), page.csvTable.columns.indexOf('outcome'));
}

export function baselineCases(result: Result, run = result.runs[0]): readonly JunitCase[] {
  const outcomes = {
    worse: 'failure',
    unknown: 'skipped',
    accepted: 'passed',
    better: 'passed',
    same: 'passed',
  } as const;
  const baseline = baselinesOf(result).at(result.runs.indexOf(run));
  if (baseline === undefined) return [];
  const cases = baseline.counts.map((change): Omit<JunitCase, 'group'> => ({
    name: caseNames[change.name],
    outcome: outcomes[change.verdict],
    message: changeText(change),
  }));
  for (const change of baseline.costs ?? []) {
    const { label, before, now } = costRow(change);
    const message = `${label}: ${now}, and ${before} in the stored run`;
    cases.push({ name: change.name, outcome: isFailure(change) ? 'failure' : 'passed', message });
  }
  const reasons = [...tenfoldTexts(baseline), ...(hasComparedNothing(baseline) ? whyUncounted(baseline) : [])];
  if (reasons.length > 0 && result.exitCode !== exitCodes.ok)
    cases.push({ name: 'comparison', outcome: 'error', message: reasons.join(' ') });
  return cases.map((one) => ({ ...one, group: 'baseline' }));
}
