/** The tables and sentences of a sweep: those of one run, with a row for each lock and combination of values. */
import { exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { hasFailed } from '../../measure/metrics/assessment.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { failureAnswer, tableNotes } from '../benchmark/answer.js';
import { explained, type SubjectReport } from '../benchmark/common-page.js';
import { errorTables } from '../benchmark/errors.js';
import { thresholdFacts } from '../benchmark/facts.js';
import { failoverSummary } from '../benchmark/failover-answer.js';
import { failoverRuns } from '../benchmark/failover-table.js';
import { reportFor } from '../benchmark/page.js';
import { withRecording } from '../benchmark/recording.js';
import { thresholdBarsOf, type ThresholdRow } from '../benchmark/threshold-bars.js';
import { noted, type Summary } from '../shared/first-screen.js';
import { type Block, type Page, type Table, numberCell } from '../shared/page.js';
import { sweepAnswer } from './answer.js';
import { isValid, measuredLocks, resultsOf, settingText, withSettings } from './measured.js';
import { lacksRecords } from '../../measure/metrics/status.js';
import { searchAnswer } from './rate-answer.js';
import { formatCount } from '../../base/units.js';
import type { OverviewParts } from '../benchmark/load-test-verdict.js';
import { hasGoal, valueResultsTable } from './results.js';
import { optionHeading } from '../../rules/env-values.js';

/** The short report of a large sweep counts its further problems. */
const mostProblems = 8;
const noRun = ['No run has finished yet.'];

function summaryOfSweep(sweep: Sweep, all: Result, report: SubjectReport): Summary {
  const { runs } = all;
  const broken = failureAnswer(runs.filter(hasFailed));
  if (sweep.thresholds !== undefined) return { answer: [...broken, ...searchAnswer(sweep)], notes: tableNotes(runs) };
  if (failoverRuns(runs).length > 0) return failoverSummary(all, failoverRuns(runs));
  const { answer, notes } = report.sweepSummary(all);
  return {
    answer: answer.slice(0, mostProblems),
    notes: [...notes, ...noted('in full report', answer.slice(mostProblems))],
  };
}

/** Makes the varied values the first column, and marks invalid runs. A single lock is named in the heading instead. */
function withValueLabels(table: Table, sweep: Sweep, runs: readonly RunResult[]): Table {
  const origins = resultsOf(sweep).flatMap(({ settings, result }) =>
    result.runs.map(({ strategy }) => ({
      strategy,
      values: sweep.options.map(({ name }) => settings[name]),
      link: result.folder,
    })),
  );
  const isOneLock = origins.every(({ strategy }) => strategy === origins[0].strategy);
  const rows = table.rows.map((row) => {
    const at = runs.findIndex((run) => run.strategy === row.label);
    const { strategy, values, link } = origins[at];
    const label = (isOneLock ? values : [...values, strategy]).join(', ');
    return {
      ...row,
      link,
      label: isValid(runs[at]) || table.isFinding === true ? label : `${label} (inconclusive)`,
      ...(isOneLock && row.heading !== undefined && { heading: `${strategy}, ${row.heading}` }),
    };
  });
  const options = sweep.options.map(({ name }) => optionHeading(name));
  return { ...table, rows, label: (isOneLock ? options : [...options, 'strategy']).join(', '), hasValueLabels: true };
}

function labelledRuns(sweep: Sweep): readonly ThresholdRow[] {
  const locks = measuredLocks(sweep);
  return [...locks].flatMap(([name, all]) =>
    all.map(({ run, settings }) => ({ run, label: (locks.size > 1 ? `${name}, ` : '') + settingText(settings) })),
  );
}

/** Adds the number of clients to a table, if lockbench has chosen it for each run. */
function withClients(table: Table, { options }: Sweep, runs: readonly RunResult[]): Table {
  const isVaried = options.some(({ name }) => ['clients', 'contenders', 'workers'].includes(name));
  if (isVaried || runs.every(({ contenders }) => contenders === runs[0].contenders)) return table;
  const clientsOf = (label: string): number | null => runs.find((run) => run.strategy === label)?.contenders ?? null;
  const cells = table.rows.map(({ label }) => numberCell(clientsOf(label), formatCount));
  return { ...table, columns: [{ title: 'clients', cells }, ...table.columns] };
}

interface SweepConclusions extends Required<Pick<OverviewParts, 'statements' | 'coversWarning'>> {
  /** The sentences that a terminal prints last. */
  readonly conclusions: readonly string[];
}

function conclusionsOf(sweep: Sweep, all: Result, { answer }: Summary, report: SubjectReport): SweepConclusions {
  if (sweep.thresholds !== undefined) return { conclusions: [], statements: answer, coversWarning: false };
  const { verdicts, best, missing } = sweepAnswer(sweep, report);
  const reasons = sweep.exitCode === exitCodes.ok ? report.verdict(all) : [];
  const headline = [...verdicts, ...missing].join(' ');
  return {
    conclusions: [...verdicts, ...best, ...missing],
    statements: [...(headline === '' ? [] : [headline]), ...reasons, ...best, ...answer],
    coversWarning: verdicts.length > 0,
  };
}

export interface SweepRows extends Pick<Page, 'answer' | 'notes' | 'blocks' | 'thresholdBars'>, SweepConclusions {}

export function reportOfRows(sweep: Sweep, appReport?: SubjectReport): SweepRows {
  const results = resultsOf(sweep).map(({ settings, result }) => withSettings(result, settings));
  const runs = results.flatMap((result) => result.runs);
  if (runs.length === 0) return { answer: noRun, statements: noRun, conclusions: [], coversWarning: false, blocks: [] };
  const all = {
    ...(results.find(({ partial }) => partial) ?? results[0]),
    runs,
    recordedWarnings: results.flatMap(({ recordedWarnings }) => recordedWarnings),
  };
  const report = reportFor(runs, appReport);
  const [main, ...others] = report.sweepTables(all);
  const measured = results.flatMap((result) => result.runs.map((run) => ({ run, isIncomplete: lacksRecords(result) })));
  const verdicts = sweep.thresholds === undefined && hasGoal(runs) ? [valueResultsTable(measured)] : [];
  const [first, ...labelled] = [withClients(main, sweep, runs), ...others, ...verdicts].map((table) =>
    withValueLabels(table, sweep, runs),
  );
  const details = report.sweepDetails?.(runs) ?? { tables: [], blocks: [] };
  const blocks: Block[] = [
    ...explained(runs, [withRecording(first, runs), ...labelled, ...details.tables, ...errorTables(runs)], true),
    ...details.blocks,
  ];
  const facts = thresholdFacts(all);
  // The search for the highest rate overloads the lock on purpose.
  const isDetail = sweep.thresholds !== undefined;
  if (facts.length > 0) blocks.push({ kind: 'facts', title: 'Thresholds', facts, isDetail });
  blocks.push(...report.findings(all).map((block) => ({ ...block, isDetail })));
  const summary = summaryOfSweep(sweep, all, report);
  return { ...summary, ...conclusionsOf(sweep, all, summary, report), blocks, ...thresholdBarsOf(labelledRuns(sweep)) };
}
