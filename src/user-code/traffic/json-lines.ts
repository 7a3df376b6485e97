/** Reads a log with one JSON object in each line as a table. Fields are columns, and nested ones have dots in their names. */
import { formatCount } from '../../base/units.js';
import { isEmpty } from './amounts.js';
import { lineAt, type Row, type Table } from './table.js';

const mostFields = 1000;
/** The quotation marks of JSON in a cell of CSV are doubled. */
const objectLine = /^[ \t]*\{ *"[^"].*\},?[ \t]*$/m;
const objectStart = /^\s*\{ *"/;
/** A double cannot hold such a number, so two IDs would become one key. */
const longInteger = /: *\d{16}/;

export const hasJsonLines = (text: string): boolean => objectLine.test(text);

type OnField = (name: string, cell: string) => void;

function forEachField(object: object, prefix: string, visit: OnField): void {
  for (const key in object) {
    const value = (object as Record<string, string | number | boolean | object | null>)[key];
    if (typeof value !== 'object') visit(prefix + key, String(value).trim());
    else if (Array.isArray(value)) visit(prefix + key, JSON.stringify(value));
    else if (value !== null) forEachField(value, `${prefix}${key}.`, visit);
  }
}

const asWritten = (_: string, value: unknown, context?: { source?: string }): unknown =>
  typeof value === 'number' ? context?.source : value;

/** Calls `visit` for each line that has content. A line that is not JSON, such as npm's banner, has no fields. */
function forEachLine(text: string, visit: (fields: object, from: number, to: number) => void): void {
  for (let from = 0, to = 0; from < text.length; from = to) {
    to = text.indexOf('\n', from) + 1 || text.length;
    const line = text.slice(from, to);
    let fields = {};
    try {
      if (objectStart.test(line)) fields = JSON.parse(line, longInteger.test(line) ? asWritten : undefined) as object;
    } catch {
      // The parser's own message would quote the line, which may have a secret.
      throw new Error(`line ${lineAt(text, from)} is not complete JSON. Repair the line, or delete it`);
    }
    if (/\S/.test(line)) visit(fields, from, to);
  }
}

/** Parses the text again for its rows, because the objects of a long log would fill the memory. */
export function tableOfJsonLines(text: string): Table {
  const samples = new Map<string, string>();
  const keepSample: OnField = (name, cell) => {
    if (!samples.get(name)) samples.set(name, isEmpty(cell) ? '' : cell);
    if (samples.size > mostFields)
      throw new Error(`the log has more than ${formatCount(mostFields)} fields. Keep only the lines of your lock`);
  };
  forEachLine(text, (fields) => forEachField(fields, '', keepSample));
  const columns = [...samples].map(([header, sample], index) => ({ index, header, name: header, sample }));
  const indexes = new Map(columns.map(({ header, index }) => [header, index]));
  const forEachRow = (visit: (row: Row) => void): void =>
    forEachLine(text, (fields, from, to) => {
      const cells: string[] = [];
      forEachField(fields, '', (name, cell) => (cells[indexes.get(name) ?? columns.length] = cell));
      visit({ cells, from, to, hasBrokenQuotes: false });
    });
  const header = { cells: [...samples.keys()], from: 0, to: 0, hasBrokenQuotes: false };
  return { delimiter: null, header, titles: [], columns, forEachRow };
}
