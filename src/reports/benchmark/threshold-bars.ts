/** Shows the measured value of each threshold next to its limit, for each lock or setting. */
import { formatFigure, noFigure } from '../../base/units.js';
import type { RunResult, ThresholdResult } from '../../contract/index.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';
import { isUndecided } from '../../measure/metrics/status.js';
import { highestOf, numberCell, type BarColumn, type Cell, type Page } from '../shared/page.js';
import { atLeast } from './waits.js';

/** More columns would leave no room for the bars. The list of thresholds has the others. */
const mostColumns = 3;

export interface ThresholdRow {
  /** Default: the name of the run */
  readonly label?: string;
  readonly run: RunResult;
  /** The thresholds whose limit lies within the confidence interval. Default: none */
  readonly closeCalls?: readonly { readonly threshold: ThresholdResult }[];
}

export function thresholdCell({ run, closeCalls = [] }: ThresholdRow, text: string): Cell {
  const threshold = run.thresholds.find((one) => one.text === text);
  if (threshold === undefined) return { text: noFigure };
  const { observed, unit, metric, ok, isUpperBound, lowerPercentile, isUnconfirmed } = threshold;
  if (observed === null)
    return { text: 'no value', level: ok || isUndecided(threshold, run) ? 'warning' : 'violation' };
  let cell = numberCell(observed, (value) => `${isUpperBound ? '≤' : ''}${formatFigure(value, unit)}`);
  if (!isUpperBound && (lowerPercentile !== undefined || isMetricLowerBound(metric, run))) cell = atLeast(cell);
  if (isUnconfirmed || isUndecided(threshold, run) || closeCalls.some((one) => one.threshold === threshold))
    return { ...cell, level: 'warning' };
  return ok ? cell : { ...cell, level: 'violation' };
}

export function thresholdColumns(rows: readonly ThresholdRow[]): readonly BarColumn[] {
  const all = rows.flatMap(({ run }) => run.thresholds);
  return [...Map.groupBy(all, ({ text }) => text)].map(([title, [{ limit, unit }]]) => {
    const cells = rows.map((row) => thresholdCell(row, title));
    const line = numberCell(limit, (value) => formatFigure(value, unit));
    return { title, cells, limit: line, full: highestOf([line, ...cells]) };
  });
}

export function thresholdBarsOf(all: readonly ThresholdRow[]): Pick<Page, 'thresholdBars'> {
  const rows = all.filter(({ run }) => run.thresholds.length > 0);
  if (rows.length === 0) return {};
  const isMet = ({ cells }: BarColumn): number => Number(cells.every(({ level }) => level === undefined));
  const columns = thresholdColumns(rows).toSorted((one, other) => isMet(one) - isMet(other));
  const hints = ['✓ meets the threshold, and ✗ fails it.'];
  if (columns.some(({ cells }) => cells.some(({ level }) => level === 'warning')))
    hints.push('? means that this run cannot confirm it.');
  if (columns.length > mostColumns) hints.push(`All ${columns.length} thresholds are listed below.`);
  const labels = rows.map(({ label, run }) => label ?? run.strategy);
  const title = 'Measured against your thresholds';
  return { thresholdBars: { title, hint: hints.join(' '), labels, columns: columns.slice(0, mostColumns) } };
}
