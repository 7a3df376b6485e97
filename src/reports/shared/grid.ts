/** Formats a table as text. If the table is too wide, some columns are left out. */
import type { TextStyle, Paint } from '../../base/terminal-text.js';
import type { Cell, Column, Level, Table } from './page.js';
import { wrap } from './text.js';
import { stringWidth } from './width.js';

const gap = 2;
/**
 * Minimum width of the first column, which contains the names. If the table is too wide, other columns are left out.
 */
const labelWidthLimit = 10;

export const inks: Readonly<Record<Level, TextStyle | null>> = {
  violation: 'red',
  protected: 'green',
  warning: 'yellow',
  note: null,
};

export interface Grid {
  readonly lines: readonly string[];
  readonly leftOut: readonly Column[];
}

export function layOut(
  { label: title, rows, columns }: Pick<Table, 'label' | 'rows' | 'columns'>,
  width: number,
  paint: Paint,
): Grid {
  const labels = rows.map(({ label }) => stringWidth(label));
  const shown = fitting(columns, width - Math.max(title.length, Math.min(labelWidthLimit, Math.max(0, ...labels))));
  const freeWidth = width - totalWidth(shown);
  const labelWidth = Math.max(title.length, ...labels.filter((length) => length <= freeWidth));
  const [top, bottom] = heads(shown);
  const lines = [' '.repeat(labelWidth) + top, title.padEnd(labelWidth) + bottom]
    .map((line) => line.trimEnd())
    .filter((line) => line !== '')
    .map((line) => paint('bold', line));
  rows.forEach(({ label, remark }, row) => {
    const cells = shown.map((column, at) => cellText(column, row, gapBefore(shown, at), paint)).join('');
    if (labels[row] > labelWidth) lines.push(...wrap(label, width), ' '.repeat(labelWidth) + cells);
    else lines.push(label + ' '.repeat(labelWidth - labels[row]) + cells);
    if (remark !== undefined) lines.push(paint('dim', `  ${remark}`));
  });
  return { lines, leftOut: columns.filter((column) => !shown.includes(column)) };
}

/** Removes columns until the table fits. The columns with the lowest rank are removed first. */
function fitting(columns: readonly Column[], width: number): readonly Column[] {
  const ranks = [...new Set(columns.flatMap(({ rank }) => rank ?? []))].sort((a, b) => a - b);
  let shown = columns;
  for (const rank of ranks) {
    if (totalWidth(shown) <= width) break;
    shown = shown.filter((column) => column.rank === undefined || column.rank > rank);
  }
  return shown;
}

function heads(columns: readonly Column[]): [top: string, bottom: string] {
  let [top, bottom] = ['', ''];
  columns.forEach((column, at) => {
    const before = ' '.repeat(gapBefore(columns, at));
    const [first, second] = headOf(column);
    bottom += before + alignRight(second, widthOf(column));
    if (column.group === undefined) top += before + alignRight(first, widthOf(column));
    else if (!isSameGroup(columns, at)) top += before + rule(column.group, groupWidth(columns, at));
  });
  return [top, bottom];
}

const alignRight = (text: string, width: number): string => ' '.repeat(Math.max(0, width - stringWidth(text))) + text;

function headOf({ head, title }: Column): readonly [string, string] {
  return head ?? ['', title];
}

/** Returns the heading of a group of columns, such as `---- wait ----`. */
function rule(title: string, width: number): string {
  const dashes = width - stringWidth(title) - 2;
  if (dashes < 2) return alignRight(title, width);
  const left = Math.floor(dashes / 2);
  return `${'-'.repeat(left)} ${title} ${'-'.repeat(dashes - left)}`;
}

function groupWidth(columns: readonly Column[], from: number): number {
  let to = from + 1;
  while (to < columns.length && isSameGroup(columns, to)) to += 1;
  return totalWidth(columns.slice(from, to)) - gap;
}

function isSameGroup(columns: readonly Column[], at: number): boolean {
  return at > 0 && columns[at].group !== undefined && columns[at].group === columns[at - 1].group;
}

function gapBefore(columns: readonly Column[], at: number): number {
  return isSameGroup(columns, at) ? 1 : gap;
}

function totalWidth(columns: readonly Column[]): number {
  return columns.reduce((sum, column, at) => sum + widthOf(column) + gapBefore(columns, at), 0);
}

const widths = new WeakMap<Column, number>();

function widthOf(column: Column): number {
  const width =
    widths.get(column) ??
    Math.max(...[...headOf(column), ...column.cells.map(({ text }) => text)].map((text) => stringWidth(text)));
  widths.set(column, width);
  return width;
}

function cellText(column: Column, row: number, before: number, paint: Paint): string {
  const { text, level = 'note' }: Cell = column.cells[row];
  const ink = inks[level];
  return ' '.repeat(before + widthOf(column) - stringWidth(text)) + (ink === null ? text : paint(ink, text));
}
