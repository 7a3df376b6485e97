/** Puts lists, counts and ranges into words. */
import { formatCount } from './units.js';

/** Returns text such as `a`, `a and b`, or `a, b and c`. */
export function inWords(items: readonly string[], conjunction: 'and' | 'or' = 'and'): string {
  if (items.length < 2) return items.join('');
  return `${items.slice(0, -1).join(', ')} ${conjunction} ${items[items.length - 1]}`;
}

/** Returns the first items, followed by the number of the others, such as `3 more`. */
export function firstFew(items: readonly string[], most = 5): readonly string[] {
  return items.length > most ? [...items.slice(0, most), `${items.length - most} more`] : items;
}

export const shortened = (text: string, length: number): string =>
  text.length > length ? `${text.slice(0, length)}…` : text;

export function plural(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? one : many;
}

/** Returns text such as `1 bug` or `1,200 bugs`. */
export function countOf(count: number, noun: string): string {
  return `${formatCount(count)} ${plural(count, noun)}`;
}

/** Returns the lowest and the highest known value, such as `3 to 5`, or one value if they look the same. */
export function rangeText(
  values: readonly (number | null | undefined)[],
  format: (value: number | null) => string = formatCount,
): string {
  const known = values.flatMap((value) => value ?? []);
  if (known.length === 0) return format(null);
  return [...new Set([format(Math.min(...known)), format(Math.max(...known))])].join(' to ');
}
