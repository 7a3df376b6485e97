/** Removes the values from SQL before a report shows it, because they can be users' data or secrets. */
import { hideSecrets } from '../passwords.js';

/**
 * Matches a name, a comment or a constant. A constant or comment without an end reaches to the end of the text, because
 * PostgreSQL cuts long statements. The parser is not used: it refuses such texts, and is too slow for a measured call.
 */
const token = new RegExp(
  [
    /(?<comment>--.*|\/\*[^]*?(?:\*\/|$))/,
    /[eE]'(?:[^'\\]+|\\[^]?|'')*(?:'|$)/,
    /(?:[bBxXnN]|[uU]&)?(?:'[^']*(?:'|$))+/,
    /(?<tag>\$(?:[\p{L}_][\p{L}\d_]*)?\$)[^]*?(?:\k<tag>|$)/u,
    /(?<name>"[^"]*"|[\p{L}_$][\p{L}\d_$]*)/u,
    /\.?\d[\w.]*(?:(?<=[eE])[+-]\d+)?/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);
const listOfValues = /\b(in) ?\( ?(?:\?|\$\d+)(?: ?, ?(?:\?|\$\d+))* ?\)/gi;
const longestShown = 100;

/** Replaces each constant by `?` and drops the comments. Statements that differ only in their values get one text. */
export function withoutValues(sql: string): string {
  return sql
    .replace(token, (_, comment?: string, _tag?: string, name?: string) => name ?? (comment === undefined ? '?' : ' '))
    .replace(/\s+/g, ' ')
    .replace(listOfValues, '$1 (…)')
    .trim();
}

/** Masks and shortens a result of `withoutValues` for a report. */
export function shownStatement(text: string): string {
  const masked = hideSecrets(text);
  return masked.length > longestShown ? `${masked.slice(0, longestShown)}…` : masked;
}
