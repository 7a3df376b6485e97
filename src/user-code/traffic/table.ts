/** Finds the separator, the header and the rows of a CSV file. */
import { createRequire } from 'node:module';
import type * as Papa from 'papaparse';
import { isAmount, isEmpty } from './amounts.js';
import { isMoment } from './dates.js';

export interface Column {
  readonly index: number;
  /** Empty if the file has no header. */
  readonly header: string;
  /** How `--columns` names it: by its header, or by its number if that header would be unclear. */
  readonly name: string;
  /** The first value near the start of the file. Empty if there is none. */
  readonly sample: string;
}

export interface Row {
  /** A line of JSON has gaps for the fields that it lacks. */
  readonly cells: readonly string[];
  /** The positions in the text at which the row begins and ends. */
  readonly from: number;
  readonly to: number;
  readonly hasBrokenQuotes: boolean;
}

export interface Table {
  /** Null for JSON lines. */
  readonly delimiter: string | null;
  /** Undefined if the file has no header. */
  readonly header: Row | undefined;
  /** The rows above the header. */
  readonly titles: readonly Row[];
  readonly columns: readonly Column[];
  /** True if the last line is incomplete, and therefore no row. */
  readonly isCutOff?: boolean;
  /** Calls `visit` for each row below the header. */
  forEachRow(visit: (row: Row) => void): void;
}

export const mostLines = 2_000_000;

/** Returns the number of the line that contains a position. */
export function lineAt(text: string, position: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < position && line <= mostLines; at = text.indexOf('\n', at + 1))
    line += 1;
  return line;
}

/** The rules that SQL clients and Markdown draw in a table, and the count and time that SQL clients put below the last row. */
const decoration = /^([:+]?---[-+:]*|\(\d+ rows?( affected)?\)|\d+ rows? in set \(.*\)|Time: [\d.,]+ ms.*)$/;

/** Calls `visit` for each row that has content. Lines must end in `\n`. */
function forEachRow(text: string, delimiter: string, visit: (row: Row) => void, start = 0): void {
  // Only a run with `--load FILE` should pay for loading the package.
  const papa = createRequire(import.meta.url)('papaparse') as typeof Papa;
  let from = start;
  papa.parse<string[]>(text.slice(start), {
    delimiter,
    newline: '\n',
    step({ data, errors, meta: { cursor } }) {
      const to = start + cursor;
      const cells = data.map((cell) => cell.trim());
      while (cells.at(-1) === '') cells.pop();
      if (cells.some((cell) => cell !== '' && !decoration.test(cell)))
        visit({ cells, from, to, hasBrokenQuotes: errors.length > 0 });
      from = to;
    },
  });
}

/** A comma comes last, because it can also be a decimal mark. */
const delimiters = ['|', '\t', ';', ','];
/** The header must be within this many characters from the start of the file. */
const headCharacters = 65_536;

export const isValue = (cell: string): boolean => isMoment(cell) || isAmount(cell);
export const hasOnlyNames = ({ cells }: Row): boolean => cells.filter(Boolean).length > 1 && !cells.some(isValue);

export function headRows(text: string, delimiter: string): readonly Row[] {
  const rows: Row[] = [];
  forEachRow(text.slice(0, headCharacters), delimiter, (row) => rows.push(row));
  return rows;
}

function columnsOf(headers: readonly string[], rows: readonly Row[]): readonly Column[] {
  return headers.map((header, index) => {
    const isClear = /^[^=]+$/.test(header) && headers.indexOf(header) === headers.lastIndexOf(header);
    const sample = rows.find(({ cells }) => !isEmpty(cells[index] ?? ''))?.cells[index] ?? '';
    return { index, header, name: isClear ? header : String(index + 1), sample };
  });
}

function csvTable(text: string, delimiter: string, parts: Pick<Table, 'header' | 'titles' | 'columns'>): Table {
  return { delimiter, ...parts, forEachRow: (visit) => forEachRow(text, delimiter, visit, parts.header?.to) };
}

export function tableOf(text: string): Table {
  if (!/\S/.test(text)) throw new Error('the file is empty');
  const heads = delimiters.map((delimiter) => ({ delimiter, rows: headRows(text, delimiter) }));
  const headed = heads.flatMap(({ delimiter, rows }) =>
    rows.flatMap((header, at) =>
      hasOnlyNames(header) && rows[at + 1]?.cells.some(isValue) ? { delimiter, rows, header, at } : [],
    ),
  );
  // Titles can have separators too, but they have fewer cells than the header.
  const widest = headed.toSorted((a, b) => b.header.cells.length - a.header.cells.length).at(0);
  if (widest !== undefined) {
    const { delimiter, rows, header, at } = widest;
    const columns = columnsOf(header.cells, rows.slice(at + 1));
    return csvTable(text, delimiter, { header, titles: rows.slice(0, at), columns });
  }
  const bare = heads.find(({ rows: [top] }) => top?.cells.length > 1 && top.cells.some(isValue));
  if (bare !== undefined) {
    const { delimiter, rows } = bare;
    const headers = rows[0].cells.map(() => '');
    return csvTable(text, delimiter, { header: undefined, titles: [], columns: columnsOf(headers, rows) });
  }
  if (heads.some(({ rows }) => rows.some(({ cells }) => cells.length > 1)))
    throw new Error('the file has no requests directly below a header');
  throw new Error('the file has no columns that are separated by a comma, a semicolon, a tab or |');
}
