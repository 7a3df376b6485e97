/** Collects the cells of the chosen columns, and refuses a file of which a row would be lost. */
import type { Replay } from '../../contract/index.js';
import { isEmpty } from './amounts.js';
import { BadCell, quoted, quotedName } from './bad-cell.js';
import { isClearName, wordsOf, type Role } from './column-names.js';
import { UnclearColumns, unusedOf, type Layout } from './columns.js';
import { hasOffset, isMoment, isZone } from './dates.js';
import { reportsFailure, watchColumn } from './one-request.js';
import { isMessage, MessageKinds, ValueCounts } from './row-kinds.js';
import { hasOnlyNames, headRows, isValue, lineAt, type Column, type Row, type Table } from './table.js';
import type { Selection } from './where.js';

const mostTitles = 20;
/** Rows without a key would otherwise make one hot key. */
const noKey = /^(|-|null|\\N)$/i;
const placeholder = /^(\*{3,}|\W*(redacted|object Object)\W*|\W+(filtered|masked|hidden|censored)\W+)$/i;
const isZero = /^0[0.,:]* ?\p{L}*$/u;

/** The duration of a request that gave up is empty. */
export interface Cells extends Readonly<Record<Role, string[]>> {
  readonly omitted: Pick<Replay, 'skippedLines' | 'skippedMessages' | 'isCutOff'>;
}

const lacks = (role: string): string => `has no ${role}. Complete the row, or delete it`;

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

/** Returns a function that says whether a line of a service's log is a request. A child logger puts the key on all. */
function requestFilter({ key, wait, duration }: Layout, kinds: MessageKinds): (row: Row) => boolean {
  const has = (cells: Row['cells'], column?: Column): boolean =>
    column !== undefined && !isEmpty(cells[column.index] ?? '');
  return ({ cells, from }) => {
    if (noKey.test(cells[key.index] ?? '')) return false;
    if (wait === undefined && (duration === undefined || has(cells, duration))) return true;
    const kind = kinds.of(cells);
    if (has(cells, wait)) return (kind.hasWait = true);
    if (has(cells, duration)) kind.withoutWaitAt ??= from;
    kind.skipped += 1;
    return false;
  };
}

/** @param positions Receives the position in the text of each data row. */
export function cellsOf(table: Table, layout: Layout, selection: Selection, positions: number[]): Cells {
  const { delimiter, header, columns } = table;
  const { time, key, duration, wait } = layout;
  const zone = zoneColumn(table, layout);
  const all: Record<Role, string[]> = { time: [], key: [], duration: [], wait: [] };
  const unused = unusedOf(table, layout).map((column) => ({ column, watch: watchColumn(column, layout) }));
  const hasGivenUp = (cells: Row['cells'], { index }: Column): boolean =>
    isEmpty(cells[index] ?? '') ||
    (isZero.test(cells[index]) && unused.some(({ column }) => reportsFailure(column, cells[column.index])));
  const kinds = new MessageKinds(columns, key);
  const isRequest = delimiter === null ? requestFilter(layout, kinds) : () => true;
  // Only a lock request has a wait.
  const messages = unused
    .filter(({ column }) => wait === undefined && isMessage(column, key) && !selection.uses(column))
    .map(({ column }) => new ValueCounts(column));
  let skipped = 0;
  // This is thrown last, because a later row can show the true cause, such as a line for each acquire.
  let incomplete: BadCell | undefined;
  const failure = (from: number, problem: string) => new BadCell(positions.push(from) - 1, null, problem);
  table.forEachRow((line) => {
    const { cells, from, hasBrokenQuotes } = line;
    // Exports that were joined repeat their header.
    if (header?.cells.length === cells.length && header.cells.every((name, at) => name === cells[at])) return;
    if (hasBrokenQuotes) throw failure(from, 'has a quotation mark that is not closed, or not doubled');
    if (cells.length > columns.length)
      throw failure(
        from,
        `has ${cells.length} columns instead of ${columns.length}. Put values that contain the separator in quotation marks`,
      );
    if (!selection.takes(cells)) return;
    if (!isRequest(line)) return void (skipped += 1);
    if (zone !== undefined && cells[zone.index] !== zone.sample)
      throw failure(
        from,
        `has another time zone in ${quotedName(zone.name)} than ${quoted(zone.sample)}. Export all times in UTC, or with their offset`,
      );
    const row = positions.push(from) - 1;
    for (const { column, watch } of unused) if (cells[column.index]) watch(cells[column.index]);
    for (const counts of messages) counts.add(cells[counts.column.index] ?? '');
    const cellOf = ({ index }: Column, role: string): string => {
      if (!cells[index] || (role === 'key' && noKey.test(cells[index])))
        incomplete ??= new BadCell(row, null, lacks(role));
      return cells[index];
    };
    all.time.push((time.date === undefined ? '' : `${cellOf(time.date, 'date')} `) + cellOf(time, 'time'));
    all.key.push(cellOf(key, 'key'));
    if (wait !== undefined) all.wait.push(cellOf(wait, 'wait'));
    if (duration === undefined) return;
    all.duration.push(wait !== undefined && hasGivenUp(cells, duration) ? '' : cellOf(duration, 'duration'));
  });
  for (const counts of messages) counts.refuseSeveral();
  if (incomplete !== undefined) throw incomplete;
  const withoutWaitAt = kinds.incompleteAt();
  if (withoutWaitAt !== undefined) throw failure(withoutWaitAt, lacks('wait'));
  if (positions.length === 0 && selection.leftOut > 0) throw selection.refusal();
  if (positions.length === 0)
    throw new UnclearColumns(`no line has the key together with the ${wait ? 'wait' : 'duration'}`);
  const skippedMessages = kinds.skipped();
  const omitted = {
    ...(skipped > 0 && { skippedLines: skipped }),
    ...(skippedMessages.length > 0 && { skippedMessages }),
    ...(table.isCutOff && { isCutOff: true }),
  };
  return { ...all, omitted };
}

/** Throws if a logger has replaced keys by a placeholder, which would make them one hot key. */
export function refuseHiddenKeys(keys: readonly string[]): void {
  const row = keys.findIndex((key) => placeholder.test(key));
  if (row >= 0)
    throw new BadCell(
      row,
      keys[row],
      'is a placeholder, so different keys would become one. Log the key, or a hash of it, in a field that is not redacted',
    );
}
