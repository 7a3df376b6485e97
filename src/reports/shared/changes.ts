/** The table that every form of `compare` prints: both versions side by side, grouped by how they were measured. */
import { formatFigure, formatNumber } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import type { CostKind, MetricUnit } from '../../contract/index.js';
import type { State } from '../../measure/compare/checks/checks.js';
import { acceptedLimit } from '../../rules/limits.js';
import type { Cell, Column, Table } from './page.js';

export const notCounted = 'not counted';
export const ignoredText = 'Excused, because fewer requests give up';

const marks: Readonly<Record<State, Cell>> = {
  worse: { text: '✗ regressed', level: 'violation' },
  newBug: { text: '✗ new', level: 'violation' },
  notMet: { text: '✗ not met', level: 'violation' },
  warning: { text: 'worse', level: 'warning' },
  accepted: { text: 'accepted' },
  repair: { text: 'allowed' },
  excused: { text: 'excused' },
  better: { text: '✓ improved', isGood: true },
  fixed: { text: '✓ gone', isGood: true },
  inconclusive: { text: 'inconclusive', level: 'warning' },
  unknown: { text: 'not compared' },
  existing: { text: '' },
  same: { text: '' },
};

export interface ChangeRow {
  readonly label: string;
  readonly before: string;
  readonly now: string;
  readonly mark: State;
  /** The measured change with its confidence interval. Only a comparison of two locks has this column. */
  readonly interval?: string;
  /** How far a regression is beyond its limit, such as "Change +1, limit +0.5". */
  readonly excess?: string | undefined;
  /** For an inconclusive row: the change that was measured, and how certain it is. */
  readonly unconfirmed?: string | undefined;
  /** The value of `--accept` that allows a regression. */
  readonly accept?: string;
}

export interface ChangeGroup {
  readonly heading: string;
  readonly rows: readonly ChangeRow[];
  /** Default: derived from the marks of the rows */
  readonly result?: Cell;
}

export const notChecked: Cell = { text: 'not checked' };

export const countMarked = (rows: readonly ChangeRow[], ...wanted: State[]): number =>
  rows.filter(({ mark }) => wanted.includes(mark)).length;

/** Returns a group without values. Its only row gives the reason. */
export function emptyGroup(heading: string, result: 'skipped' | 'inconclusive', reason: string): ChangeGroup {
  const rows = [{ label: `(${reason})`, before: '', now: '', mark: 'same' } as const];
  return { heading, rows, result: result === 'skipped' ? { text: result } : marks.inconclusive };
}

function resultOf(rows: readonly ChangeRow[]): Cell {
  const bugs = countMarked(rows, 'newBug');
  const regressions = countMarked(rows, 'worse');
  const accepted = countMarked(rows, 'accepted', 'repair');
  const warnings = countMarked(rows, 'warning');
  const inconclusive = countMarked(rows, 'inconclusive');
  if (bugs > 0) return { text: countOf(bugs, 'new bug'), level: 'violation' };
  if (regressions > 0) return { text: countOf(regressions, 'regression'), level: 'violation' };
  if (inconclusive === rows.length) return marks.inconclusive;
  if (inconclusive > 0) return { text: 'partly inconclusive', level: 'warning' };
  if (warnings > 0) return { text: countOf(warnings, 'warning'), level: 'warning' };
  if (accepted > 0) return { text: countOf(accepted, 'accepted regression') };
  return countMarked(rows, 'unknown') === rows.length ? marks.unknown : { text: 'no regression', isGood: true };
}

function remarkOf({ mark, excess, unconfirmed, accept }: ChangeRow): string {
  if (mark === 'inconclusive' && unconfirmed !== undefined) return `${unconfirmed}.`;
  if (mark === 'excused') return `${ignoredText}.`;
  if (mark !== 'worse') return '';
  const parts = [
    ...(excess === undefined ? [] : [`${excess}.`]),
    ...(accept === undefined ? [] : [`To allow it: --accept ${accept}`]),
  ];
  return parts.join(' ');
}

/** @param oldTitle Null if there is no old version. */
export function changeTable(
  oldTitle: string | null,
  newTitle: string,
  groups: readonly ChangeGroup[],
  remarks: readonly string[] = [],
): Table {
  const all = groups.flatMap(({ rows }) => rows);
  const columns: Column[] = [];
  if (oldTitle !== null) columns.push({ title: oldTitle, cells: all.map(({ before }) => ({ text: before })) });
  columns.push({ title: newTitle, cells: all.map(({ now }) => ({ text: now })) });
  if (all.some(({ interval }) => interval !== undefined))
    columns.push({ title: 'change [95 % CI]', cells: all.map(({ interval = '' }) => ({ text: interval })) });
  if (countMarked(all, 'same', 'existing') < all.length)
    columns.push({ title: '', cells: all.map(({ mark }) => marks[mark]) });
  const rowsOf = ({ heading, rows, result = resultOf(rows) }: ChangeGroup): Table['rows'] =>
    rows.map((row) => {
      const remark = remarkOf(row);
      return {
        label: row.label,
        heading,
        headingResult: result,
        hasChanged: marks[row.mark].text !== '' && row.mark !== 'unknown',
        ...(remark !== '' && { remark: `  ${remark}`, about: remark }),
      };
    });
  return { kind: 'table', label: '', rows: groups.flatMap(rowsOf), columns, remarks };
}

/** Formats a count that may be an average, such as `2`, `3.3` or `4,570`. */
export function shortNumber(value: number): string {
  return value >= 100 ? formatNumber(value) : String(Number(value.toPrecision(2)));
}

function increaseText(increase: number, unit: MetricUnit): string {
  if (unit === 'ratio') return `+${shortNumber(100 * increase)} points`;
  return `+${unit === 'number' ? shortNumber(increase) : formatFigure(increase, unit)}`;
}

/** Returns the lowest value that counts as a rise from `before`. It mirrors `isRise`. */
export function risesFrom({ times, by }: Pick<CostKind, 'times' | 'by'>, before: number): number {
  return Math.max(times * before, before + by);
}

/** Returns the lowest value that fails a comparison. A size in `--accept` raises it. */
export function limitOf(name: string, kind: CostKind, before: number, accepted: readonly string[]): number {
  return Math.max(risesFrom(kind, before), acceptedLimit(accepted, name, kind));
}

/** Returns text such as "Change +1, limit +0.5". Both numbers are relative to `before`. */
export function excessText(before: number, now: number, limit: number, unit: MetricUnit, noun = 'limit'): string {
  return `Change ${increaseText(now - before, unit)}, ${noun} ${increaseText(limit - before, unit)}`;
}
