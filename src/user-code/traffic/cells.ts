/** Collects the cells of the chosen columns, and refuses a file of which a row would be lost. */
import { isEmpty } from './amounts.js';
import { BadCell, quoted, quotedName } from './bad-cell.js';
import { isClearName, wordsOf, type Role } from './column-names.js';
import { UnclearColumns, unusedOf, type Layout } from './columns.js';
import { hasOffset, isMoment, isZone } from './dates.js';
import { reportsFailure, watchColumn } from './one-request.js';
import { hasOnlyNames, headRows, isValue, lineAt, type Column, type Row, type Table } from './table.js';

const mostTitles = 20;
/** Rows without a key would otherwise make one hot key. */
const noKey = /^(|-|null|\\N)$/i;
const isZero = /^0[0.,:]* ?\p{L}*$/u;

/** The duration of a request that gave up is empty. */
export interface Cells extends Readonly<Record<Role, string[]>> {
  /** The number of lines of a JSON log that are not requests. */
  skipped: number;
}

const misplacedHeader = (text: string, position: number, problem: string): Error =>
  new Error(`line ${lineAt(text, position)} is a header ${problem}. Keep one header, above all rows`);

/** Only titles may stand above the header. */
export function refuseRowsAbove(text: string, { header, titles }: Table, { time }: Layout): void {
  if (header === undefined) return;
  if (titles.some(({ cells }) => cells.length > 1 && cells.includes(time.header)))
    throw misplacedHeader(text, header.from, 'that differs from the first one');
  const hasTime = ({ cells }: Row): boolean => cells.length > 1 && isValue(cells[time.index] ?? '');
  if (titles.length > mostTitles || titles.some(hasTime))
    throw misplacedHeader(text, header.from, 'with rows above it');
}

/** Throws if the row at a position, which could not be read, is a header. */
export function refuseSecondHeader(text: string, { header, delimiter }: Table, position: number): void {
  if (delimiter === null) return;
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

/** Returns whether a line of a service's log is a request. A child logger puts the key on the job's other lines too. */
function isRequest(cells: Row['cells'], { key, wait, duration }: Layout): boolean {
  const has = (column?: Column): boolean => column !== undefined && !isEmpty(cells[column.index] ?? '');
  return !noKey.test(cells[key.index] ?? '') && ((wait ?? duration) === undefined || has(wait) || has(duration));
}

/** @param positions Receives the position in the text of each data row. */
export function cellsOf(table: Table, layout: Layout, positions: number[]): Cells {
  const { delimiter, header, columns } = table;
  const { time, key, duration, wait } = layout;
  const zone = zoneColumn(table, layout);
  const all: Cells = { time: [], key: [], duration: [], wait: [], skipped: 0 };
  const unused = unusedOf(table, layout).map((column) => ({ column, watch: watchColumn(column, layout) }));
  const hasGivenUp = (cells: Row['cells'], { index }: Column): boolean =>
    isEmpty(cells[index] ?? '') ||
    (isZero.test(cells[index]) && unused.some(({ column }) => reportsFailure(column, cells[column.index])));
  // This is thrown last, because a later row can show the true cause, such as a line for each acquire.
  let incomplete: BadCell | undefined;
  table.forEachRow(({ cells, from, hasBrokenQuotes }) => {
    // Exports that were joined repeat their header.
    if (header?.cells.length === cells.length && header.cells.every((name, at) => name === cells[at])) return;
    if (delimiter === null && !isRequest(cells, layout)) return void (all.skipped += 1);
    const row = positions.push(from) - 1;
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
    for (const { column, watch } of unused) if (cells[column.index]) watch(cells[column.index]);
    const cellOf = ({ index }: Column, role: string): string => {
      if (!cells[index] || (role === 'key' && noKey.test(cells[index])))
        incomplete ??= fail(`has no ${role}. Complete the row, or delete it`);
      return cells[index];
    };
    all.time.push((time.date === undefined ? '' : `${cellOf(time.date, 'date')} `) + cellOf(time, 'time'));
    all.key.push(cellOf(key, 'key'));
    if (wait !== undefined) all.wait.push(cellOf(wait, 'wait'));
    if (duration === undefined) return;
    all.duration.push(wait !== undefined && hasGivenUp(cells, duration) ? '' : cellOf(duration, 'duration'));
  });
  if (incomplete !== undefined) throw incomplete;
  if (positions.length === 0) throw new UnclearColumns('no line has the key together with the wait or the duration');
  return all;
}
