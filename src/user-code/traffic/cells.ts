/** Collects the cells of the chosen columns, and refuses a file of which a row would be lost. */
import { isEmpty } from './amounts.js';
import { BadCell, quoted, quotedName } from './bad-cell.js';
import { isClearName, wordsOf, type Role } from './column-names.js';
import type { Layout } from './columns.js';
import { hasOffset, isMoment, isZone } from './dates.js';
import { forEachRow, hasOnlyNames, headRows, isValue, type Column, type Row, type Table } from './table.js';

export const mostLines = 2_000_000;
const mostTitles = 20;
/** Rows without a key would otherwise make one hot key. */
const noKey = /^(-|null|\\N)$/i;

/** The duration of a request that gave up is empty. */
export type Cells = Readonly<Record<Role, string[]>>;

/** Returns the number of the line that contains a position. */
export function lineAt(text: string, position: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < position && line <= mostLines; at = text.indexOf('\n', at + 1))
    line += 1;
  return line;
}

const misplacedHeader = (text: string, position: number, problem: string): Error =>
  new Error(`line ${lineAt(text, position)} is a header ${problem}. Keep one header, above all rows`);

/** Only titles may stand above the header. */
export function refuseRowsAbove(text: string, { header, titles }: Table, { time }: Layout): void {
  if (header === undefined) return;
  if (titles.some(({ cells }) => cells.length > 1 && cells.includes(time.header)))
    throw misplacedHeader(text, header.from, 'that differs from the first one');
  const isRequest = ({ cells }: Row): boolean => cells.length > 1 && isValue(cells[time.index] ?? '');
  if (titles.length > mostTitles || titles.some(isRequest))
    throw misplacedHeader(text, header.from, 'with rows above it');
}

/** Throws if the row at a position, which could not be read, is a header. */
export function refuseSecondHeader(text: string, { header, delimiter }: Table, position: number): void {
  const [row] = headRows(text.slice(position), delimiter);
  const isName = (cell: string): boolean => isClearName(cell) || header?.cells.includes(cell) === true;
  if (!hasOnlyNames(row) || !row.cells.some(isName)) return;
  throw misplacedHeader(text, position, header ? 'that differs from the first one' : 'with rows above it');
}

/** Returns a column with time zones, if the times depend on one. */
function zoneColumn({ columns }: Table, { time }: Layout): Column | undefined {
  if (!isMoment(time.sample) || hasOffset(time.sample)) return undefined;
  return columns.find((one) => /zone|tz|offset/.test(wordsOf(one)) && isZone(one.sample));
}

/** @param positions Receives the position in the text of each data row. */
export function cellsOf(text: string, table: Table, layout: Layout, positions: number[]): Cells {
  const { delimiter, header, columns } = table;
  const { time, key, duration, wait } = layout;
  const zone = zoneColumn(table, layout);
  const all: Cells = { time: [], key: [], duration: [], wait: [] };
  const dataAt = header?.to ?? 0;
  forEachRow(text.slice(dataAt), delimiter, ({ cells, from, hasBrokenQuotes }) => {
    // Exports that were joined repeat their header.
    if (header?.cells.length === cells.length && header.cells.every((name, at) => name === cells[at])) return;
    const row = positions.push(dataAt + from) - 1;
    const fail = (problem: string) => new BadCell(row, null, problem);
    if (hasBrokenQuotes) throw fail('has a quotation mark that is not closed, or not doubled');
    if (cells.length > columns.length)
      throw fail(
        `has ${cells.length} columns instead of ${columns.length}. Put values that contain the separator in quotation marks`,
      );
    if (zone !== undefined && cells[zone.index] !== zone.sample)
      throw fail(
        `has another time zone in ${quotedName(zone.name)} than ${quoted(zone.sample)}. Export all times in UTC, or with their offset`,
      );
    const cellOf = ({ index }: Column, role: string): string => {
      if (!cells[index]) throw fail(`has no ${role}. Complete the row, or delete it`);
      return cells[index];
    };
    all.time.push((time.date === undefined ? '' : `${cellOf(time.date, 'date')} `) + cellOf(time, 'time'));
    if (noKey.test(cells[key.index])) throw fail('has no key. Complete the row, or delete it');
    all.key.push(cellOf(key, 'key'));
    if (wait !== undefined) all.wait.push(cellOf(wait, 'wait'));
    if (duration === undefined) return;
    const hasGivenUp = wait !== undefined && isEmpty(cells[duration.index] ?? '');
    all.duration.push(hasGivenUp ? '' : cellOf(duration, 'duration'));
  });
  return all;
}
