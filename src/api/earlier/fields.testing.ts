/** Compares the fields of JSON documents, whatever their values are. */
import { readFileSync } from 'node:fs';

/** Reads a JSON file of an earlier version, such as `1661b1c/results/faults/plan.json`. */
export function releasedDocument(path: string): unknown {
  return JSON.parse(readFileSync(new URL(`../../../../test-data/released/${path}`, import.meta.url), 'utf8'));
}

type Fields = Map<string, Set<string>>;

/** Returns the types at each path of a document, such as `runs[].grants`. All items of a list have the same path. */
function fieldsOf(value: unknown, path = '', fields: Fields = new Map()): Fields {
  const type = value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value;
  fields.set(path, (fields.get(path) ?? new Set<string>()).add(type));
  if (type === 'list') for (const item of value as readonly unknown[]) fieldsOf(item, `${path}[]`, fields);
  if (type === 'object')
    for (const [name, item] of Object.entries(value as object))
      fieldsOf(item, path === '' ? name : `${path}.${name}`, fields);
  return fields;
}

/**
 * Returns the fields of an earlier document that are missing in a current one, or that have another type there. Ignores
 * the fields inside a value that is null or an empty list, because such values differ from run to run.
 */
export function lostFields(earlier: unknown, current: unknown): string[] {
  const found = fieldsOf(current);
  const withoutNull = (types: ReadonlySet<string>): string[] => [...types].filter((type) => type !== 'null');
  return [...fieldsOf(earlier)].flatMap(([path, types]) => {
    const now = found.get(path);
    if (now === undefined) {
      const parent = path.slice(0, Math.max(0, path.lastIndexOf('.')));
      return !path.endsWith('[]') && found.get(parent)?.has('object') === true ? path : [];
    }
    const [before, after] = [withoutNull(types), withoutNull(now)];
    const isKept = before.length === 0 || after.length === 0 || before.some((type) => after.includes(type));
    return isKept ? [] : `${path}: ${after.join(' or ')} instead of ${before.join(' or ')}`;
  });
}
