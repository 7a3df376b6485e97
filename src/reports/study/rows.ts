/** The tables and sentences of a study: those of one run, with a row for each lock and combination of values. */
import type { Result, RunResult } from '../../contract/index.js';
import type { Study } from '../../measure/studies/study.js';
import { failureAnswer, summaryOfRun, tableNotes } from '../benchmark/answer.js';
import { hasPassed } from '../benchmark/contestant.js';
import { errorTables } from '../benchmark/errors.js';
import { thresholdFacts } from '../benchmark/facts.js';
import { failoverSummary } from '../benchmark/failover-answer.js';
import { failoverRuns } from '../benchmark/failover-table.js';
import { metricCell } from '../benchmark/main-table.js';
import { outageColumns } from '../benchmark/outages.js';
import { findingsOf, mainTables } from '../benchmark/page.js';
import { simulatedLocks, withDiagnostics } from '../benchmark/simulated.js';
import { withViolations } from '../benchmark/violations.js';
import { lossColumns } from '../benchmark/waits.js';
import { noted, type Summary } from '../shared/first-screen.js';
import type { Block, Page, Table } from '../shared/page.js';
import { isValid, resultsOf, withSettings } from './measured.js';
import { searchAnswer } from './rate-answer.js';
import { hasFailed } from '../../measure/metrics/assessment.js';

/** The short report of a large study counts its further problems. */
const mostProblems = 8;

function summaryOfStudy(study: Study, all: Result): Summary {
  const { runs } = all;
  const broken = failureAnswer(runs.filter(hasFailed));
  if (study.thresholds !== undefined) return { answer: [...broken, ...searchAnswer(study)], notes: tableNotes(runs) };
  if (failoverRuns(runs).length > 0) return failoverSummary(all, failoverRuns(runs));
  const told = runs[0].calls === undefined ? runs : runs.filter((run) => !hasPassed(run));
  const { answer, notes } = summaryOfRun({ ...all, runs: told }, true);
  return {
    answer: answer.slice(0, mostProblems),
    notes: [...notes, ...noted('in full report', answer.slice(mostProblems))],
  };
}

function callsTable(runs: readonly RunResult[]): Table {
  const cellsOf = (metric: string) => runs.map((run) => metricCell(metric, run));
  const columns = [
    ...['mean', 'p90', 'p99'].map((title) => ({ title, group: 'call duration', cells: cellsOf(`wait.${title}`) })),
    { title: 'calls', hasBars: true, cells: cellsOf('throughput') },
    { title: 'failed', cells: cellsOf('failed') },
    ...outageColumns(runs),
    ...lossColumns(runs),
  ];
  return {
    kind: 'table',
    label: 'strategy',
    rows: runs.map(({ strategy }) => ({ label: strategy })),
    columns,
    remarks: [],
  };
}

/** Leaves the values out of a row's name if its heading tells the rows of that lock apart, and marks invalid runs. */
function withShortLabels(table: Table, study: Study, runs: readonly RunResult[]): Table {
  const names = resultsOf(study).flatMap(({ result }) => result.runs.map(({ strategy }) => strategy));
  const places = table.rows.map(({ label }) => runs.findIndex(({ strategy }) => strategy === label));
  const keys = table.rows.map(({ heading }, at) => `${heading} ${names[places[at]]}`);
  const rows = table.rows.map((row, at) => {
    const isClear = row.heading !== undefined && keys.indexOf(keys[at]) === keys.lastIndexOf(keys[at]);
    const label = isClear ? names[places[at]] : row.label;
    return { ...row, label: isValid(runs[places[at]]) ? label : `${label} (inconclusive)` };
  });
  return { ...table, rows, isLeading: rows[0].heading !== undefined };
}

export function reportOfRows(study: Study): Pick<Page, 'answer' | 'notes' | 'blocks'> {
  const results = resultsOf(study).map(({ settings, result }) => withSettings(result, settings));
  const runs = results.flatMap((result) => result.runs);
  if (runs.length === 0) return { answer: ['No run has finished yet.'], blocks: [] };
  const all = {
    ...(results.find(({ partial }) => partial) ?? results[0]),
    runs,
    warnings: results.flatMap(({ warnings }) => warnings),
  };
  const tables = runs[0].calls === undefined ? mainTables(all) : [callsTable(runs)];
  const labelled = tables.map((table) => withShortLabels(table, study, runs));
  const explained = withViolations(runs, [...labelled, ...errorTables(runs)]);
  const blocks: Block[] = [...withDiagnostics(simulatedLocks(runs, true), explained)];
  const facts = thresholdFacts(all);
  // The search for the highest rate overloads the lock on purpose.
  const isDetail = study.thresholds !== undefined;
  if (facts.length > 0) blocks.push({ kind: 'facts', title: 'Thresholds', facts, isDetail });
  blocks.push(...findingsOf(all).map((block) => ({ ...block, isDetail })));
  return { ...summaryOfStudy(study, all), blocks };
}
