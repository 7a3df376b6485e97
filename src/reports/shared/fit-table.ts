/** Adapts a table with long texts or many rows to a terminal. */
import { countOf } from '../../base/words.js';
import type { Table } from './page.js';
import { wrap } from './text.js';
import { stringWidth } from './width.js';
import { sum } from '../../base/sum.js';

const gap = 2;
const leastTextWidth = 20;

/** Removes the rows that only the full report shows, and says how many they are. */
export function withoutDetails(table: Table): Table {
  const isShown = (_: unknown, at: number): boolean => table.rows[at].isDetail !== true;
  const rows = table.rows.filter(isShown);
  if (rows.length === table.rows.length) return table;
  return {
    ...table,
    rows,
    columns: table.columns.map((column) => ({ ...column, cells: column.cells.filter(isShown) })),
    remarks: [`Add --verbose to see ${countOf(table.rows.length - rows.length, 'more row')}.`, ...table.remarks],
  };
}

/** Continues the text of a wrapped column in further rows. Labels that are counts align right. */
export function withWrappedColumn(table: Table, width: number): Table {
  const wrapped = table.columns.find(({ isWrapped }) => isWrapped);
  if (wrapped === undefined) return table;
  const widest = (texts: readonly string[]): number => Math.max(...texts.map((text) => stringWidth(text)));
  const labelWidth = widest([table.label, ...table.rows.map(({ label }) => label)]);
  const others = table.columns.filter((column) => column !== wrapped);
  const othersWidth = sum(others, ({ title, cells }) => gap + widest([title, ...cells.map(({ text }) => text)]));
  const indent = table.rows.some(({ heading }) => heading !== undefined) ? 2 : 0;
  const textWidth = Math.max(leastTextWidth, width - indent - labelWidth - othersWidth - gap);
  const lines = wrapped.cells.map(({ text }) => wrap(text, textWidth).flatMap((line) => cutInto(line, textWidth)));
  return {
    ...table,
    rows: table.rows.flatMap((row, at) =>
      lines[at].map((_, line) => ({
        ...row,
        label: (line === 0 ? row.label : '').padStart(/^\p{L}|^\./u.test(row.label) ? 0 : labelWidth),
      })),
    ),
    columns: table.columns.map((column) => ({
      ...column,
      cells: column.cells.flatMap((cell, at) =>
        lines[at].map((text, line) => {
          if (column === wrapped) return { text };
          return line === 0 ? cell : { text: '' };
        }),
      ),
    })),
  };
}

/** Cuts a line that has a word longer than `width`, such as JSON or a URL. */
function cutInto(line: string, width: number): readonly string[] {
  const parts = [''];
  for (const character of line) {
    if (stringWidth(parts.at(-1) + character) > width) parts.push('');
    parts[parts.length - 1] += character;
  }
  return parts;
}
