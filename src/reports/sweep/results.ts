/** The result of each value of a sweep, as its own run would end: PASS, WARN, FAIL or INCONCLUSIVE. */
import { exitCodes, type RunResult } from '../../contract/index.js';
import { assess, exitCodeOf, isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { briefWarningOf } from '../benchmark/exit-line.js';
import { isUndecided, measuredText } from '../benchmark/facts.js';
import { metricCell, violationsCell } from '../benchmark/main-table.js';
import { hasFaults } from '../benchmark/run-facts.js';
import type { Cell, Column, Table } from '../shared/page.js';
import type { Measured } from './measured.js';

export type ValueResult = 'FAIL' | 'INCONCLUSIVE' | 'WARN' | 'PASS';

type MeasuredRun = Pick<Measured, 'run' | 'isIncomplete'>;

/** Returns whether the question of a sweep is which values pass, and not which are the fastest. */
export const hasGoal = (runs: readonly RunResult[]): boolean =>
  hasFaults(runs) || runs.some(({ thresholds }) => thresholds.length > 0);

export function resultOfValue({ run, isIncomplete }: MeasuredRun): ValueResult {
  const exitCode = exitCodeOf([run], isIncomplete);
  if (exitCode === exitCodes.invalid) return 'INCONCLUSIVE';
  if (exitCode !== exitCodes.ok) return 'FAIL';
  if (briefWarningOf(run) !== null) return 'WARN';
  const lacksTest = isSafetyInconclusive(run) || (assess(run).violations === null && run.thresholds.length === 0);
  if (hasFaults([run]) && lacksTest) return 'INCONCLUSIVE';
  return run.thresholds.some((threshold) => isUndecided(threshold, run)) ? 'INCONCLUSIVE' : 'PASS';
}

const resultCells: Readonly<Record<ValueResult, Cell>> = {
  PASS: { text: 'PASS', isGood: true },
  WARN: { text: 'WARN', level: 'warning' },
  INCONCLUSIVE: { text: 'INCONCLUSIVE', level: 'warning' },
  FAIL: { text: 'FAIL', level: 'violation' },
};

function outageCell(run: RunResult): Cell {
  const cell = metricCell('outage', run);
  return cell.value === 0 ? { text: 'none', value: 0 } : cell;
}

function thresholdColumns(runs: readonly RunResult[]): readonly Column[] {
  const texts = new Set(runs.flatMap(({ thresholds }) => thresholds.map(({ text }) => text)));
  const cellOf = (run: RunResult, title: string): Cell => {
    const threshold = run.thresholds.find(({ text }) => text === title);
    if (threshold === undefined || threshold.observed === null) return { text: '-' };
    const cell = { text: measuredText(threshold, run), value: threshold.observed };
    return threshold.ok ? cell : { ...cell, level: 'violation' };
  };
  return [...texts].map((title) => ({ title, cells: runs.map((run) => cellOf(run, title)) }));
}

/** Returns the table with the result of each value. Its rows are labelled with the names of the runs. */
export function valueResultsTable(measured: readonly MeasuredRun[]): Table {
  const runs = measured.map(({ run }) => run);
  const results = measured.map(resultOfValue);
  const outages = runs.map(outageCell);
  const warnings = runs.map((run, at) => ({ text: results[at] === 'WARN' ? (briefWarningOf(run) ?? '') : '' }));
  const hasWarnings = warnings.some(({ text }) => text !== '');
  const columns: Column[] = [
    { title: 'result', isLeftAligned: true, cells: results.map((result) => resultCells[result]) },
    ...(runs.some(({ calls }) => calls !== undefined)
      ? []
      : [{ title: 'violations', cells: runs.map(violationsCell) }]),
    ...thresholdColumns(runs),
    ...(hasFaults(runs) ? [{ title: 'outage', cells: outages }] : []),
    ...(hasWarnings ? [{ title: 'warning', isLeftAligned: true, cells: warnings }] : []),
  ];
  // Without a warning or an outage, the main table and the last sentence of a terminal say the same.
  const isDetail = !hasWarnings && !outages.some(({ value = 0 }) => value > 0);
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  const title = 'Result of each value';
  return { kind: 'table', title, label: 'strategy', rows, columns, remarks: [], isFinding: true, isDetail };
}
