/** Compares values and items. All values are compared exactly, except for times. */
import type { Item } from './items.js';

export interface Difference<T = Item> {
  /** The items that only the concurrent run has. */
  readonly extra: readonly T[];
  /** The items that only the sequential run has. */
  readonly missing: readonly T[];
}

/** A time in ms since 1970, and the least and the most that it can be ahead of the clock of its test case. */
type Time = readonly [ms: number, least: number, most: number];

export const timeValue = (time: Time): string => `@${JSON.stringify(time)}`;
export const timeIn = (value = ''): Time | null =>
  value.startsWith('@') ? (JSON.parse(value.slice(1)) as Time) : null;
export const isPresentTime = (value?: string): boolean => isSameValue(value, timeValue([-1, 0, 0]));
export const isNumber = (value = ''): boolean => /^"?-?[\d.]+"?$/.test(value);

export function isSameValue(one?: string, other?: string): boolean {
  if (one === other) return true;
  const [a, b] = [timeIn(one), timeIn(other)];
  return a !== null && b !== null && (a[0] === b[0] || (a[1] <= b[2] && b[1] <= a[2]));
}

export const agreeOn = (one: Item | undefined, other: Item | undefined, path: string): boolean =>
  isSameValue(one?.fields.get(path), other?.fields.get(path));

export function differingPaths(one: Item | undefined, other: Item | undefined): readonly string[] {
  const paths = new Set([...(one?.fields.keys() ?? []), ...(other?.fields.keys() ?? [])]);
  return [...paths].filter((path) => !agreeOn(one, other, path));
}

/** Returns whether two items are about the same row or key, the new rows of one table, or one kind of effect. */
export const isSameThing = (one: Item, other: Item): boolean =>
  one.kind === other.kind && one.source === other.source && one.row === other.row;

export const isSameItem = (one: Item, other: Item): boolean =>
  isSameThing(one, other) && one.change === other.change && differingPaths(one, other).length === 0;

export function unmatched<T>(
  testCase: readonly T[],
  order: readonly T[],
  isSame: (a: T, b: T) => boolean = Object.is,
): Difference<T> {
  const missing = [...order];
  const extra = testCase.filter((item) => {
    const at = missing.findIndex((one) => isSame(item, one));
    return at < 0 || !missing.splice(at, 1);
  });
  return { extra, missing };
}

export const differenceOf = (testCase: readonly Item[], order: readonly Item[]): Difference =>
  unmatched(testCase, order, isSameItem);
export const sizeOf = ({ extra, missing }: Difference<unknown>): number => extra.length + missing.length;

/** Returns an item as text, without its times. */
export function itemText({ kind, source, change, row, fields }: Item): string {
  const values = [...fields].flatMap(([path, value]) => (timeIn(value) === null ? `${path} ${value}` : []));
  return JSON.stringify([kind, source, change, row, values.sort()]);
}
