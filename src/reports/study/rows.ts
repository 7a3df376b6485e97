/** Shows a study as an ordinary report, with a row for each lock and each combination of values. */
import type { Result, RunResult } from '../../contract/index.js';
import { isViolation } from '../../judge/checks/shared/run-checks.js';
import type { Study } from '../../measure/studies/study.js';
import { failureAnswer, statementsOf, tableNotes } from '../benchmark/answer.js';
import { throughputOf, hasPassed, runsWithoutLock } from '../benchmark/contestant.js';
import { failoverStatements } from '../benchmark/failover-answer.js';
import { failoverRuns } from '../benchmark/failover-table.js';
import { speedColumns } from '../benchmark/overview.js';
import { findingsOf, mainTables } from '../benchmark/page.js';
import { thresholdFacts } from '../benchmark/facts.js';
import { outageColumns } from '../benchmark/outages.js';
import { throughputRange, waitRange } from '../benchmark/speed.js';
import { failedColumns } from '../benchmark/waits.js';
import { noted } from '../shared/first-screen.js';
import type { Block, Cell, Note, Page, Table } from '../shared/page.js';
import { isValid, resultsOf, withSettings } from './measured.js';
import { searchAnswer } from './rate-answer.js';

/** A large study can have a note for each row. The others are in the full report. */
const mostNotes = 8;

function notesOf(study: Study, all: Result): readonly Note[] {
  const { runs } = all;
  const broken = failureAnswer(runs.filter(({ verdicts }) => verdicts.some(isViolation)));
  if (study.thresholds !== undefined)
    return [...noted('always', [...broken, ...searchAnswer(study)]), ...tableNotes(runs)];
  if (failoverRuns(runs).length > 0) return failoverStatements(all, failoverRuns(runs));
  const valid = runs.filter((run) => isValid(run) && !runsWithoutLock(run));
  const comparison = [...waitRange(valid), ...throughputRange(valid.filter(({ load }) => load.targetHz === null))];
  if (runs[0].calls === undefined) return statementsOf(all, comparison);
  const troubled = runs.filter((run) => !hasPassed(run));
  return [...statementsOf({ ...all, runs: troubled }), ...noted('always', throughputRange(valid))];
}

function callsTable(runs: readonly RunResult[]): Table {
  const speeds = speedColumns(
    'all calls',
    'time',
    runs.map(({ waitUs }) => waitUs),
    runs.map(throughputOf),
    'calls/s',
  );
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  return {
    kind: 'table',
    label: 'strategy',
    rows,
    columns: [...speeds, ...outageColumns(runs), ...failedColumns(runs)],
    remarks: [],
  };
}

/** Names the rows by their values, and marks the runs that are not valid. */
function withValues(table: Table, study: Study, runs: readonly RunResult[]): Table {
  const all = resultsOf(study).flatMap(({ settings, result }) =>
    result.runs.map(({ strategy }) => [strategy, ...Object.values(settings)]),
  );
  const first = all.every(([strategy]) => strategy === all[0][0]) ? 1 : 0;
  const places = table.rows.map(({ label }) => runs.findIndex(({ strategy }) => strategy === label));
  if (places.includes(-1)) return table;
  const cells = places.map((at): Cell => (isValid(runs[at]) ? { text: 'yes' } : { text: 'NO', level: 'warning' }));
  return {
    ...table,
    isLeading: false,
    label: ['strategy', ...study.options.map(({ name }) => name)].slice(first).join(', '),
    rows: places.map((at) => ({ label: all[at].slice(first).join(', ') })),
    columns: runs.every(isValid) ? table.columns : [...table.columns, { title: 'valid', cells }],
  };
}

export function reportOfRows(study: Study): Pick<Page, 'answer' | 'notes' | 'blocks'> {
  const results = resultsOf(study).map(({ settings, result }) => withSettings(result, settings));
  const runs = results.flatMap((result) => result.runs);
  if (runs.length === 0) return { answer: ['No run is finished yet.'], blocks: [] };
  const all = {
    ...(results.find(({ partial }) => partial) ?? results[0]),
    runs,
    warnings: results.flatMap(({ warnings }) => warnings),
  };
  const tables = runs[0].calls === undefined ? mainTables(all) : [callsTable(runs)];
  const blocks: Block[] = tables.map((table) => withValues(table, study, runs));
  const facts = thresholdFacts(all);
  // The search for the highest rate overloads the lock on purpose.
  const isDetail = study.thresholds !== undefined;
  if (facts.length > 0) blocks.push({ kind: 'facts', title: 'Thresholds', facts, isDetail });
  blocks.push(...findingsOf(all).map((block) => ({ ...block, isDetail })));
  const notes = notesOf(study, all).map((note, at): Note =>
    at < mostNotes ? note : { ...note, shown: 'in full report' },
  );
  // Each lock has its own highest rate, and all of them are the answer.
  const count = isDetail ? searchAnswer(study).length : 1;
  return { answer: notes.slice(0, count).map(({ text }) => text), notes: notes.slice(count), blocks };
}
