/** Converts the rows, effects, keys and answers of a run to items with fields, so that the same code compares them. */
import type { Row, TableChanges } from '../snapshot/postgres-snapshot.js';
import type { Answer } from '../app/protocol.js';
import type { KeyChange } from '../gates/redis-snapshot.js';
import type { Run } from '../record.js';
import { parseExactJson } from '../../../base/exact-json.js';

/** Maps a path such as `items[0].price` to its value as JSON. */
export type Fields = ReadonlyMap<string, string>;

export interface Item {
  readonly kind: 'row' | 'effect' | 'key' | 'answer';
  /** The table, the call, or the name of the effect or key with `*` for each word that may vary. */
  readonly source: string;
  /** The table, the call, or the whole name of the effect or key. */
  readonly name: string;
  readonly change: 'added' | 'changed' | 'removed';
  /** The primary key of a row that `setup` has created, such as "id 1". For a key, its words that are `*` in `source`. Otherwise empty. */
  readonly row: string;
  /**
   * For a changed row, only the fields that have changed. For an effect or a key, the words that are `*` in `source`
   * are fields too, with the paths `#0`, `#1` and so on.
   */
  readonly fields: Fields;
  /** The fields of a changed row before the test case. */
  readonly before?: Fields;
  /** The primary key of a new row, if that is one column. */
  readonly id?: string;
  /** The partition that has the row. `name` is then the partitioned table. */
  readonly partition?: string;
  /** The time that a key has left, if it expires. */
  readonly ttlMs?: number;
  /** True for a key that `setup` has left. */
  readonly isOld?: boolean;
  readonly isThrown?: true;
}

export const generalPath = (path: string): string => path.replace(/\[\d+\]/g, '');

export function fieldsOf(value: unknown, path = '', fields = new Map<string, string>()): Fields {
  if (typeof value === 'string' && /^[[{]/.test(value))
    try {
      return fieldsOf(parseExactJson(value), path, fields);
    } catch {
      // The string only looks like JSON, so it stays a plain value.
    }
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  // Names that look like ids or times become values, so that they can be learned as noise.
  if (entries.length > 0 && entries.every(([name]) => /\d{6}|^(?=.{16})(.*?[\dA-Z]){6}/.test(name)))
    return fieldsOf(
      entries.sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, inner]) => ({ name, value: inner as unknown })),
      path,
      fields,
    );
  for (const [name, inner] of entries)
    fieldsOf(inner, Array.isArray(value) ? `${path}[${name}]` : path === '' ? name : `${path}.${name}`, fields);
  if (entries.length === 0 && value != null) fields.set(path, JSON.stringify(value));
  return fields;
}

function rowItems({ table, after, before }: TableChanges): readonly Item[] {
  const { primaryKey, partition } = table;
  const name = partition?.root ?? table.name;
  const keyOf = (row: Row): string => primaryKey.map((column) => `${column} ${String(row[column])}`).join(', ');
  const item = { kind: 'row', source: name, name, row: '', ...(partition && { partition: table.name }) } as const;
  const old = new Map(before.map((row, at) => [keyOf(row) || String(at), row]));
  const written = after.map((row): Item => {
    const [fields, saved] = [fieldsOf(row), old.get(keyOf(row))];
    if (saved === undefined)
      return { ...item, change: 'added', fields, ...(primaryKey.length === 1 && { id: String(row[primaryKey[0]!]) }) };
    old.delete(keyOf(row));
    const earlier = fieldsOf(saved);
    const paths = [...fields.keys(), ...earlier.keys()].filter((path) => fields.get(path) !== earlier.get(path));
    const changed = new Map(paths.map((path) => [path, fields.get(path) ?? 'null']));
    return { ...item, change: 'changed', row: keyOf(row), fields: changed, before: earlier };
  });
  const removed = [...old.values()].map((row): Item => ({
    ...item,
    change: 'removed',
    row: keyOf(row),
    fields: primaryKey.length > 0 ? new Map() : fieldsOf(row),
  }));
  return [...written, ...removed];
}

/**
 * Returns the item for an effect or a key. In `source`, `*` replaces the words of the name that may vary: words with a
 * digit can be ids, and words with many capitals can be random tokens.
 */
function namedItem(kind: 'effect' | 'key', name: string, content: unknown): Item {
  const fields = new Map<string, string>();
  const source = name.replace(/[\w-]{20,}|[A-Za-z\d]+/g, (word) => {
    if (!/\d|([A-Z].*){5}/.test(word)) return word;
    fields.set(`#${fields.size}`, JSON.stringify(word));
    return '*';
  });
  return { kind, source, name, change: 'added', row: '', fields: fieldsOf(content, '', fields) };
}

export const effectItem = (name: string): Item => namedItem('effect', name, null);

export function keyItem({ name, value, expiresInMs, isNew }: KeyChange): Item {
  return {
    ...namedItem('key', name, value),
    change: value === null ? 'removed' : 'added',
    isOld: !isNew,
    ...(expiresInMs !== null && { ttlMs: expiresInMs }),
  };
}

/** Splits the content of a key into an item for each entry of its list. */
export function entriesOf(item: Item): readonly Item[] {
  const entries = new Map<string, Map<string, string>>();
  for (const [path, value] of [...item.fields].filter(([one]) => !one.startsWith('#'))) {
    const [at] = /^(\[\d+\])?/.exec(path)!;
    entries.set(at, (entries.get(at) ?? new Map<string, string>()).set(path.slice(at.length), value));
  }
  return [...entries.values()].map((fields) => ({ ...item, fields }));
}

export function answerItem(name: string, { value, error }: Answer): Item {
  const fields = fieldsOf(error === null ? value : { error });
  return {
    kind: 'answer',
    source: name,
    name,
    change: 'added',
    row: '',
    fields,
    ...(error !== null && { isThrown: true }),
  };
}

export function itemsOf({ rows, effects, keys }: Pick<Run, 'rows' | 'effects' | 'keys'>): readonly Item[] {
  return [...effects.map(effectItem), ...rows.flatMap(rowItems), ...keys.map(keyItem)];
}

/** Names an item, or some columns of a changed row. */
export function subjectsOf({ kind, source, change }: Item, paths: Iterable<string>): readonly string[] {
  if (change !== 'changed') return [kind === 'row' ? source : `the ${kind} ${source}`];
  return [...new Set([...paths].map((path) => `${source}.${generalPath(path)}`))];
}

/** Starts the value that replaces a generated id. The name of the table and the content of the row follow. */
export const rowLink = 'a new row of ';
