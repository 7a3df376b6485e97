/** The result of each value of a sweep, as its own run would end: PASS, WARN, FAIL or INCONCLUSIVE. */
import { assessAlone } from '../../measure/metrics/status.js';
import { type ResultAssessment, type RunResult, type RunStatus } from '../../contract/index.js';
import { briefTroubleOf } from '../benchmark/exit-line.js';
import { metricCell, violationsCell } from '../benchmark/main-table.js';
import { hasFaults } from '../benchmark/run-facts.js';
import { thresholdColumns } from '../benchmark/threshold-bars.js';
import type { Cell, Column, Table } from '../shared/page.js';
import type { Measured } from './measured.js';

type MeasuredRun = Pick<Measured, 'run' | 'isIncomplete'>;

/** Returns whether the question of a sweep is which values pass, and not which are the fastest. */
export const hasGoal = (runs: readonly RunResult[]): boolean =>
  hasFaults(runs) || runs.some(({ thresholds }) => thresholds.length > 0);

export const assessValue = ({ run, isIncomplete }: MeasuredRun): ResultAssessment => assessAlone(run, isIncomplete);

const resultCells: Readonly<Record<RunStatus, Cell>> = {
  PASS: { text: 'PASS', isGood: true },
  WARN: { text: 'WARN', level: 'warning' },
  INCONCLUSIVE: { text: 'INCONCLUSIVE', level: 'warning' },
  FAIL: { text: 'FAIL', level: 'violation' },
};

function outageCell(run: RunResult): Cell {
  const cell = metricCell('outage', run);
  return cell.value === 0 ? { text: 'none', value: 0 } : cell;
}

/** Returns the table with the result of each value. Its rows are labelled with the names of the runs. */
export function valueResultsTable(measured: readonly MeasuredRun[]): Table {
  const runs = measured.map(({ run }) => run);
  const results = measured.map(assessValue);
  const outages = runs.map(outageCell);
  const warnings = results.map((one) => ({ text: one.status === 'WARN' ? (briefTroubleOf(one) ?? '') : '' }));
  const hasWarnings = warnings.some(({ text }) => text !== '');
  const columns: Column[] = [
    { title: 'result', isLeftAligned: true, cells: results.map(({ status }) => resultCells[status]) },
    ...(runs.some(({ calls }) => calls !== undefined)
      ? []
      : [{ title: 'violations', cells: runs.map(violationsCell) }]),
    ...thresholdColumns(measured),
    ...(hasFaults(runs) ? [{ title: 'outage', cells: outages }] : []),
    ...(hasWarnings ? [{ title: 'warning', isLeftAligned: true, cells: warnings }] : []),
  ];
  // Without a warning or an outage, the main table and the last sentence of a terminal say the same.
  const isDetail = !hasWarnings && !outages.some(({ value = 0 }) => value > 0);
  const rows = runs.map(({ strategy }) => ({ label: strategy }));
  const title = 'Result of each value';
  return { kind: 'table', title, label: 'strategy', rows, columns, remarks: [], isFinding: true, isDetail };
}
