/** Compares the structure of JSON documents: field names and types, but not values. */
import { readFileSync } from 'node:fs';

/** Reads a JSON file of an earlier version, such as `1661b1c/results/faults/plan.json`. */
export function releasedDocument(path: string): unknown {
  return JSON.parse(readFileSync(new URL(`../../../test-data/released/${path}`, import.meta.url), 'utf8'));
}

type Fields = Map<string, Set<string>>;

/** Maps each field path in a JSON document, such as `runs[].grants`, to the types that occur there. */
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
 * Returns the fields of `earlier` that `current` has removed or changed to another type. A null value or an empty list
 * does not count as a change, because these vary from run to run.
 */
function lostFields(earlier: unknown, current: unknown): string[] {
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

/** The fields that only schema version 1 has, or that had another type in it. */
const ofFirstVersion =
  /(^|\.)(engine|addresses|upperBound|waitsAsAsked|discardMs)$|faults\[\]\.target$|pairs\[\]\.\w+\.cycles$|(evidence\[\]|external): /;

/** Like `lostFields`, but ignores the fields of schema version 1, which lockbench no longer writes. */
export function lostCurrentFields(earlier: unknown, current: unknown): string[] {
  return lostFields(earlier, current).filter((field) => !ofFirstVersion.test(field));
}
