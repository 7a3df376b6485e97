/** Adds the comparison with a stored run to the report of a benchmark: the verdict, and a table for each lock. */
import { formatRate, formatUs } from '../../base/units.js';
import type { CountChange, StoredBaseline } from '../../contract/baseline.js';
import { costKinds, exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { storedRunAnswer } from '../../measure/compare/gate-answer.js';
import { acceptValue } from '../../rules/limits.js';
import { changeTable, excessText, notChecked, notCounted, risesFrom, type ChangeRow } from '../shared/changes.js';
import { gateStatus, summaryText, withGateAnswer } from '../shared/gate-words.js';
import { warningsOf } from '../shared/lock-findings.js';
import type { Block, Page, Table, JunitCase } from '../shared/page.js';
import type { Status } from '../shared/status.js';
import { inWords } from '../shared/text.js';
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

const countsWith = (result: Result, wanted: CountChange['verdict']): readonly CountChange[] =>
  baselinesOf(result).flatMap(({ counts }) => shownCounts(counts).filter(({ verdict }) => verdict === wanted));

const acceptOf = ({ cost, candidate }: CountChange): string => acceptValue(cost, costKinds[cost], candidate);

function countRow(change: CountChange): ChangeRow {
  const { name, cost, baseline, candidate, verdict } = change;
  const figure = (count: number | null): string => (count === null ? notCounted : countText(count));
  const mark = verdict === 'unknown' ? 'inconclusive' : verdict;
  const row = { label: labels[name], before: figure(baseline), now: figure(candidate), mark } as const;
  if (baseline === null || candidate === null) return row;
  // The result does not record --accept, whose size may have raised the limit.
  const excess = excessText(baseline, candidate, risesFrom(costKinds[cost], baseline), 'number', 'default limit');
  return { ...row, excess, accept: acceptOf(change) };
}

function tableOf(baseline: StoredBaseline, run: RunResult): Table {
  const { counts, times } = baseline;
  const timed = [
    ['uncontended acquire p50', formatUs(times.freeLockUs), formatUs(run.freeKey?.acquireUs.p50 ?? null)],
    ['mean wait', formatUs(times.meanWaitUs), metricCell('wait.mean', run).text],
    ['throughput', formatRate(times.throughputHz), formatRate(throughputOf(run))],
  ];
  const groups = [
    { heading: 'Counted without contention', rows: shownCounts(counts).map(countRow) },
    {
      heading: 'Timed in separate runs',
      rows: timed.map(([label, before, now]) => ({ label, before, now, mark: 'same' as const })),
      result: notChecked,
    },
  ];
  return changeTable(`stored ${baseline.strategy}`, 'candidate', groups, baselineLimits(baseline, run));
}

function whyUncounted({ counts }: StoredBaseline): readonly string[] {
  const unknown = counts.filter(({ verdict }) => verdict === 'unknown');
  if (unknown.length === 0) return [];
  if (unknown.length === counts.length)
    return ['Reason: only a run without --keys, --rate or --fault counts the uncontended costs.'];
  if (unknown.some(({ candidate }) => candidate === null)) return ['The candidate lacks some counts.'];
  return ['The stored run lacks some counts, so store a new one.'];
}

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
  const sentences = [...new Set(baselines.flatMap(whyUncounted))];
  if (status.verdict === 'PASS') sentences.push('Only uncontended counts were checked, so a slower lock can pass.');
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
  return (baselinesOf(result).at(result.runs.indexOf(run))?.counts ?? []).map((change) => ({
    name: caseNames[change.name],
    group: 'baseline',
    outcome: outcomes[change.verdict],
    message: changeText(change),
  }));
}
