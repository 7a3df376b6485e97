/** Reads a log with one JSON object in each line as a table. Fields are columns, and nested ones have dots in their names. */
import { formatCount } from '../../base/units.js';
import { isAmount, isEmpty } from './amounts.js';
import { isTime } from './dates.js';
import { lineAt, type Row, type Table } from './table.js';

const mostFields = 1000;
/** The quotation marks of JSON in a cell of CSV are doubled. */
const objectLine = /^[ \t]*\{ *"[^"].*\},?[ \t]*$/m;
const objectToEndOfLine = /\{ *"[^"].*/g;
/** Matches the start of an object, up to the end of its first name. */
const objectStart = /\{ *"[^"]*/;
/** A comma before three digits belongs to a time such as 08:49:40,123. */
const separator = /[\t|;]|,(?!\d{3} )/;
/** Matches the part of a prefix that is no message: the source, as in `api-1 |` or `[pod/api]`, and times. */
const sourceOrNumber = /^.*[|\]}]\S*|(?<!\S)[^\s\d]*\d\S*/g;
/** A double cannot hold such a number, so two IDs would become one key. */
const longInteger = /: *\d{16}/;

/** Returns whether lines are objects, which may follow a prefix such as `api-1  | `, but not the cells of a table. */
export function hasJsonLines(text: string): boolean {
  if (objectLine.test(text)) return true;
  const isAfterPrefix = ({ index }: RegExpExecArray): boolean => {
    const cells = text
      .slice(text.lastIndexOf('\n', index) + 1, index)
      .split('{')[0]
      .split(separator);
    return !cells.slice(0, -1).some((cell) => isTime(cell.trim()) || isAmount(cell.trim()));
  };
  // A single object can be in the title of a table.
  return text.matchAll(objectToEndOfLine).take(2).filter(isAfterPrefix).toArray().length === 2;
}

type OnField = (name: string, cell: string) => void;
type OnObject = (fields: object, place: Omit<Row, 'cells'>) => void;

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

/** Parses the object with which a text ends. Undefined if it has none, and null if that is not valid. */
function objectIn(text: string): object | null | undefined {
  const at = text.startsWith('{"') ? 0 : text.search(objectStart);
  if (at < 0) return undefined;
  try {
    const object = JSON.parse(text.slice(at), longInteger.test(text) ? asWritten : undefined) as object;
    // Some loggers put the message before the fields.
    const message = at === 0 || 'msg' in object ? '' : text.slice(0, at).replace(sourceOrNumber, '').trim();
    return message === '' ? object : { message, ...object };
  } catch {
    // The parser's own message would quote the line, which may have a secret.
    return null;
  }
}

/**
 * Calls `visit` for each line that has content. A line that is not JSON, such as npm's banner, has no fields.
 * @returns Whether the last line was cut off.
 */
function forEachLine(text: string, visit: OnObject): boolean {
  let lastObject = '';
  for (let from = 0, to = 0; from < text.length; from = to) {
    to = text.indexOf('\n', from) + 1 || text.length;
    const line = text.slice(from, to);
    const fields = objectIn(line);
    // A plain message can quote JSON too, but that does not start like the objects of the log.
    if (fields === null && (/^\s*\{/.test(line) || objectStart.exec(line)?.[0] === objectStart.exec(lastObject)?.[0])) {
      if (lastObject !== '' && !/\S/.test(text.slice(to))) return true;
      throw new Error(`line ${lineAt(text, from)} is not complete JSON. Repair the line, or delete it`);
    }
    if (fields) lastObject = line;
    if (fields || /\S/.test(line)) visit(fields ?? {}, { from, to, hasBrokenQuotes: false });
  }
  return false;
}

/** Goes through the objects again for the rows, because those of a long log would fill the memory. */
function tableOfObjects(forEachObject: (visit: OnObject) => void): Table {
  const samples = new Map<string, string>();
  const keepSample: OnField = (name, cell) => {
    if (!samples.get(name)) samples.set(name, isEmpty(cell) ? '' : cell);
    if (samples.size > mostFields)
      throw new Error(`the log has more than ${formatCount(mostFields)} fields. Keep only the lines of your lock`);
  };
  forEachObject((fields) => forEachField(fields, '', keepSample));
  const columns = [...samples].map(([header, sample], index) => ({ index, header, name: header, sample }));
  const indexes = new Map(columns.map(({ header, index }) => [header, index]));
  const forEachRow = (visit: (row: Row) => void): void =>
    forEachObject((fields, { from, to, hasBrokenQuotes }) => {
      const cells: string[] = [];
      forEachField(fields, '', (name, cell) => (cells[indexes.get(name) ?? columns.length] = cell));
      visit({ cells, from, to, hasBrokenQuotes });
    });
  const header = { cells: [...samples.keys()], from: 0, to: 0, hasBrokenQuotes: false };
  return { delimiter: null, header, titles: [], columns, forEachRow };
}

export function tableOfJsonLines(text: string): Table {
  let isCutOff = false;
  const table = tableOfObjects((visit) => (isCutOff = forEachLine(text, visit)));
  return { ...table, isCutOff };
}

/**
 * Replaces each cell that ends in an object by the fields of that object, as a platform wraps the lines of a service.
 * These win over the platform's own fields, such as `time`. Undefined if no cell has an object.
 */
export function unwrappedTable(outer: Table): Table | undefined {
  let hasObjects = false;
  const table = tableOfObjects((visit) =>
    outer.forEachRow((row) => {
      const [own, inner]: Record<string, unknown>[] = [{}, {}];
      for (const { name, index } of outer.columns) {
        const object = row.cells[index]?.endsWith('}') ? objectIn(row.cells[index]) : undefined;
        if (object) Object.assign(inner, object);
        else own[name] = row.cells[index] ?? null;
        hasObjects ||= Boolean(object);
      }
      visit(Object.assign(own, inner), row);
    }),
  );
  return hasObjects ? { ...outer, ...table } : undefined;
}
