/** Formats a table as text. If the table is too wide, columns with a rank are left out, and the last ones continue below. */
import type { TextStyle, Paint } from '../../base/terminal-text.js';
import { headingAt, type Cell, type Column, type Level, type Table } from './page.js';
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
  {
    label: title,
    rows,
    columns,
    hasValueLabels = false,
    isWide = false,
  }: Pick<Table, 'label' | 'rows' | 'columns' | 'hasValueLabels' | 'isWide'>,
  width: number,
  paint: Paint,
): Grid {
  const indent = rows.some(({ heading }) => heading !== undefined) ? '  ' : '';
  const labels = rows.map(({ label }) => stringWidth(indent + label));
  const shown = fitting(columns, width - Math.max(title.length, Math.min(labelWidthLimit, Math.max(0, ...labels))));
  const leftOut = columns.filter((column) => !shown.includes(column));
  const repeated = shown.filter(({ isLabel }) => isLabel);
  // Long labels get lines of their own, unless each cell needs its label beside it.
  const room = isWide ? width - Math.max(0, ...labels) : width;
  const fits = (at: number): boolean =>
    at > repeated.length && !isSameGroup(shown, at) && totalWidth(shown.slice(0, at)) <= room;
  const breakAt = totalWidth(shown) <= room ? -1 : shown.findLastIndex((_, at) => fits(at));
  if (breakAt > 0) {
    const [left, right] = [shown.slice(0, breakAt), [...repeated, ...shown.slice(breakAt)]].map(
      (part) => layOut({ label: title, rows, columns: part, hasValueLabels, isWide }, width, paint).lines,
    );
    return { lines: [...left, '', ...right], leftOut };
  }
  const freeWidth = width - totalWidth(shown);
  // Below headings, the labels are names, which need no title. Those of a table with wrapped text are counts.
  const needsTitle = indent === '' || hasValueLabels || columns.some(({ isWrapped }) => isWrapped);
  const corner = needsTitle && indent.length + title.length <= freeWidth ? indent + title : '';
  const labelWidth = Math.max(corner.length, ...labels.filter((length) => length <= freeWidth));
  const [top, bottom] = heads(shown);
  const titleAbove = hasValueLabels && corner === '' ? wrap(title, width) : [];
  const lines = [...titleAbove, ' '.repeat(labelWidth) + top, corner.padEnd(labelWidth) + bottom]
    .map((line) => line.trimEnd())
    .filter((line) => line !== '')
    .map((line) => paint('bold', line));
  const headingWidths = rows.map(({ heading, headingResult }) =>
    headingResult ? stringWidth(`${heading}  ${headingResult.text}`) : 0,
  );
  const resultsEnd = Math.min(width, Math.max(labelWidth + totalWidth(shown), ...headingWidths));
  rows.forEach(({ label, remark, headingResult }, row) => {
    const cells = shown.map((column, at) => cellText(column, row, gapBefore(shown, at), paint)).join('');
    const heading = headingAt(rows, row);
    if (heading !== undefined) lines.push(...headingLines(heading, headingResult, resultsEnd, width, paint));
    if (labels[row] > labelWidth) lines.push(...wrap(label, width, indent), ' '.repeat(labelWidth) + cells);
    else lines.push(indent + label + ' '.repeat(labelWidth - labels[row]) + cells);
    if (remark !== undefined) lines.push(paint('dim', `  ${remark}`));
  });
  return { lines: lines.map((line) => line.trimEnd()), leftOut };
}

/** Returns the heading of a group of rows. Its result ends at the column `end`, or goes below if it does not fit. */
function headingLines(heading: string, result: Cell | undefined, end: number, width: number, paint: Paint): string[] {
  if (result === undefined) return wrapAtCommas(heading, width);
  const space = end - stringWidth(heading + result.text);
  if (space >= gap) return [heading + ' '.repeat(space) + painted(result, paint)];
  const below = wrap(result.text, width, '    ').map((text) => painted({ ...result, text }, paint));
  return [...wrap(heading, width, '', 4), ...below];
}

/** Wraps a list of settings between two of them if possible, so that a name stays with its value. */
function wrapAtCommas(heading: string, width: number): string[] {
  const indent = '    ';
  const [first, ...others] = heading.split(/(?<=,) /);
  const lines = [first];
  for (const part of others) {
    const joined = `${lines.at(-1)} ${part}`;
    if (stringWidth(joined) + (lines.length > 1 ? indent.length : 0) <= width) lines[lines.length - 1] = joined;
    else lines.push(part);
  }
  return lines.flatMap((line, at) => wrap(line, width, at === 0 ? '' : indent, indent.length));
}

function painted({ text, level = 'note' }: Cell, paint: Paint): string {
  const ink = inks[level];
  return ink === null ? text : paint(ink, text);
}

function aligned(column: Column, text: string, shown = text): string {
  const padding = ' '.repeat(widthOf(column) - stringWidth(text));
  return column.isLeftAligned ? shown + padding : padding + shown;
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
    bottom += before + aligned(column, second);
    if (column.group === undefined) top += before + aligned(column, first);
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
  return widths.getOrInsertComputed(column, () =>
    Math.max(...[...headOf(column), ...column.cells.map(({ text }) => text)].map((text) => stringWidth(text))),
  );
}

function cellText(column: Column, row: number, before: number, paint: Paint): string {
  const cell = column.cells[row];
  return ' '.repeat(before) + aligned(column, cell.text, painted(cell, paint));
}
