/** The tables and sentences of a sweep: those of one run, with a row for each lock and combination of values. */
import type { Result, RunResult } from '../../contract/index.js';
import { hasFailed } from '../../measure/metrics/assessment.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { failureAnswer, tableNotes } from '../benchmark/answer.js';
import { explained } from '../benchmark/common-page.js';
import { errorTables } from '../benchmark/errors.js';
import { thresholdFacts } from '../benchmark/facts.js';
import { failoverSummary } from '../benchmark/failover-answer.js';
import { failoverRuns } from '../benchmark/failover-table.js';
import { reportFor } from '../benchmark/page.js';
import { noted, type Summary } from '../shared/first-screen.js';
import type { Block, Page, Table } from '../shared/page.js';
import { isValid, resultsOf, withSettings } from './measured.js';
import { searchAnswer } from './rate-answer.js';

/** The short report of a large sweep counts its further problems. */
const mostProblems = 8;

function summaryOfSweep(sweep: Sweep, all: Result): Summary {
  const { runs } = all;
  const broken = failureAnswer(runs.filter(hasFailed));
  if (sweep.thresholds !== undefined) return { answer: [...broken, ...searchAnswer(sweep)], notes: tableNotes(runs) };
  if (failoverRuns(runs).length > 0) return failoverSummary(all, failoverRuns(runs));
  const { answer, notes } = reportFor(runs).sweepSummary(all);
  return {
    answer: answer.slice(0, mostProblems),
    notes: [...notes, ...noted('in full report', answer.slice(mostProblems))],
  };
}

/** Leaves the values out of a row's name if its heading tells the rows of that lock apart, and marks invalid runs. */
function withShortLabels(table: Table, sweep: Sweep, runs: readonly RunResult[]): Table {
  const names = resultsOf(sweep).flatMap(({ result }) => result.runs.map(({ strategy }) => strategy));
  const places = table.rows.map(({ label }) => runs.findIndex(({ strategy }) => strategy === label));
  const keys = table.rows.map(({ heading }, at) => `${heading} ${names[places[at]]}`);
  const rows = table.rows.map((row, at) => {
    const isClear = row.heading !== undefined && keys.indexOf(keys[at]) === keys.lastIndexOf(keys[at]);
    const label = isClear ? names[places[at]] : row.label;
    return { ...row, label: isValid(runs[places[at]]) ? label : `${label} (inconclusive)` };
  });
  return { ...table, rows, isLeading: rows[0].heading !== undefined };
}

export function reportOfRows(sweep: Sweep): Pick<Page, 'answer' | 'notes' | 'blocks'> {
  const results = resultsOf(sweep).map(({ settings, result }) => withSettings(result, settings));
  const runs = results.flatMap((result) => result.runs);
  if (runs.length === 0) return { answer: ['No run has finished yet.'], blocks: [] };
  const all = {
    ...(results.find(({ partial }) => partial) ?? results[0]),
    runs,
    warnings: results.flatMap(({ warnings }) => warnings),
  };
  const report = reportFor(runs);
  const labelled = report.sweepTables(all).map((table) => withShortLabels(table, sweep, runs));
  const blocks: Block[] = [...explained(runs, [...labelled, ...errorTables(runs)], true)];
  const facts = thresholdFacts(all);
  // The search for the highest rate overloads the lock on purpose.
  const isDetail = sweep.thresholds !== undefined;
  if (facts.length > 0) blocks.push({ kind: 'facts', title: 'Thresholds', facts, isDetail });
  blocks.push(...report.findings(all).map((block) => ({ ...block, isDetail })));
  return { ...summaryOfSweep(sweep, all), blocks };
}
