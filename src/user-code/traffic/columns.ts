/** Finds the separator and the header of a CSV file, and the columns with the time, the key and the duration. */
import { createRequire } from 'node:module';
import type * as Papa from 'papaparse';
import { inWords } from '../../base/words.js';
import { isAmount, unitMsOf } from './amounts.js';
import { quoted } from './bad-cell.js';
import { isMoment } from './dates.js';

export interface Column {
  readonly index: number;
  /** The unit in ms that the header names, as in `duration_ms`. */
  readonly unitMs?: number | undefined;
}

export interface Layout {
  readonly delimiter: string;
  /** The position in the text at which the data begins. */
  readonly dataAt: number;
  /** Null if the file has no header. */
  readonly header: readonly string[] | null;
  readonly width: number;
  /** Only set if the date has a column of its own. */
  readonly date?: Column | undefined;
  readonly time: Column;
  readonly key: Column;
  readonly duration?: Column | undefined;
}

export interface Row {
  readonly cells: readonly string[];
  /** The positions in the text at which the row begins and ends. */
  readonly from: number;
  readonly to: number;
  readonly hasBrokenQuotes: boolean;
}

/** Calls `visit` for each row that is not empty. Lines must end in `\n`. */
export function forEachRow(text: string, delimiter: string, visit: (row: Row) => void): void {
  // Only a run with `--load FILE` should pay for loading the package.
  const papa = createRequire(import.meta.url)('papaparse') as typeof Papa;
  let from = 0;
  papa.parse<string[]>(text, {
    delimiter,
    newline: '\n',
    step({ data, errors, meta: { cursor: to } }) {
      const cells = data.map((cell) => cell.trim());
      while (cells.at(-1) === '') cells.pop();
      if (cells.length > 0) visit({ cells, from, to, hasBrokenQuotes: errors.length > 0 });
      from = to;
    },
  });
}

const delimiters = [',', ';', '\t', '|'];
/** The header must be within this many characters from the start of the file. */
const headCharacters = 65_536;

const words = {
  time: /^(time|timestamp|ts|t|datetime|date|start|started|arrival|arrived|created|requested|at|offset|epoch|when)$/,
  key: /^(key|lock|resource)$/,
  duration: /^(duration|hold|held|job|work|elapsed|took|latency|runtime|response|processing)$/,
};

interface Named extends Column {
  readonly name: string;
  /** The words of the name in lower case, without its unit. */
  readonly words: readonly string[];
}

function namedOf(name: string, index: number): Named {
  const all =
    name
      .replace(/([a-z])([A-Z])/g, '$1 $2')
      .toLowerCase()
      .match(/\p{L}+/gu) ?? [];
  const unitMs = all.map(unitMsOf).findLast((ms) => ms !== undefined);
  return { index, name, unitMs, words: all.filter((word) => unitMsOf(word) === undefined) };
}

const hasWord = (column: Named, pattern: RegExp): boolean => column.words.some((word) => pattern.test(word));
const isValue = (cell: string): boolean => isMoment(cell) || isAmount(cell);

/** Returns the only candidate, or the one that is named after its role. Throws if that leaves a choice. */
function choose(role: string, candidates: readonly Named[]): Named | undefined {
  const exact = candidates.filter((one) => one.words.join() === role);
  const containing = candidates.filter((one) => role !== 'time' && one.words.includes(role));
  const best = [exact, containing, candidates].find((some) => some.length > 0) ?? [];
  if (best.length <= 1) return best.at(0);
  const names = inWords(
    best.slice(0, 5).map(({ name }) => quoted(name)),
    'or',
  );
  throw new Error(`the ${role} could be in the column ${names}. Name only the right one "${role}"`);
}

function isDurationColumn(column: Named, firstValue: string): boolean {
  if (hasWord(column, /^(id|key|start|started|at)$/)) return false;
  if (column.words.includes('duration')) return true;
  // A column such as "job" may also hold names.
  if (hasWord(column, words.duration)) return isAmount(firstValue);
  return column.unitMs !== undefined && !hasWord(column, words.time);
}

function columnsOf(header: readonly string[], first: readonly string[]) {
  const named = header.map(namedOf).filter(({ name }) => name !== '');
  const isDuration = (one: Named): boolean => isDurationColumn(one, first[one.index] ?? '');
  const times = named.filter((one) => hasWord(one, words.time) && !isDuration(one));
  const isOnlyDate = ({ index, words: own }: Named): boolean => own.join() === 'date' && !isValue(first[index] ?? '');
  const date = times.length > 1 ? times.find(isOnlyDate) : undefined;
  const byName = times.filter((one) => one !== date);
  const time = choose('time', byName.length > 0 ? byName : named.filter(({ index }) => isMoment(first[index] ?? '')));
  const duration = choose('duration', named.filter(isDuration));
  const others = named.filter((one) => one !== time && !times.includes(one) && !isDuration(one));
  const keys = others.filter((one) => hasWord(one, words.key));
  const key = choose('key', keys.length > 0 ? keys : others);
  if (time !== undefined && key !== undefined) return { date, time, key, duration };
  const missing = time === undefined ? 'time' : 'key';
  throw new Error(
    `the header ${quoted(header.join())} has no column for the ${missing}. Name that column "${missing}"`,
  );
}

function headOf(text: string, delimiter: string) {
  const rows: Row[] = [];
  forEachRow(text.slice(0, headCharacters), delimiter, (row) => rows.push(row));
  const isHeader = ({ cells }: Row, at: number): boolean =>
    cells.filter(Boolean).length > 1 && !cells.some(isValue) && (rows[at + 1]?.cells.some(isValue) ?? true);
  // Titles can have separators too, but they have fewer cells than the header.
  const headers = rows.filter(isHeader);
  const width = Math.max(0, ...headers.map(({ cells }) => cells.length));
  const header = headers.find(({ cells }) => cells.length === width);
  const first = header && rows[rows.indexOf(header) + 1];
  return { delimiter, header, first, width, top: rows.at(0) };
}

/** Finds the layout of a file. Without a header, the columns are the time, the key and the duration. */
export function layoutOf(text: string): Layout {
  const heads = delimiters.map((delimiter) => headOf(text, delimiter));
  const { delimiter, header, first, width } = heads.reduce((best, one) => (one.width > best.width ? one : best));
  if (header !== undefined) {
    if (first === undefined) throw new Error('the file has a header, but no requests');
    return { delimiter, dataAt: header.to, header: header.cells, width, ...columnsOf(header.cells, first.cells) };
  }
  // A comma comes last, because it can also be a decimal mark.
  for (const { delimiter: own, top } of heads.toReversed()) {
    const cells = top?.cells ?? [];
    if (cells.length < 2 || cells.length > 3 || !isValue(cells[0])) continue;
    const duration = cells.length === 3 ? { index: 2 } : undefined;
    return {
      delimiter: own,
      dataAt: 0,
      header: null,
      width: cells.length,
      time: { index: 0 },
      key: { index: 1 },
      duration,
    };
  }
  throw new Error('the file has no header with at least two columns, followed by rows that have a time');
}
