/**
 * Colours text for terminals, and escapes control characters. Pad a text before colouring it, because the colour codes
 * add to its length.
 */
import { styleText } from 'node:util';

export type TextStyle = 'bold' | 'dim' | 'red' | 'yellow' | 'green';
export type Paint = (ink: TextStyle, text: string) => string;

export function painter(colour: boolean): Paint {
  if (!colour) return (_, text) => text;
  return (ink, text) => (text === '' ? '' : styleText(ink, text, { validateStream: false }));
}

/**
 * Matches terminal control characters and Unicode characters that change the text direction. Does not match line breaks
 * and tabs.
 */
const controls =
  // eslint-disable-next-line no-control-regex
  /[\u0000-\u0008\u000e-\u001f\u007f-\u0084\u0086-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g;

/**
 * Replaces control characters with visible escapes such as `\u001b`, even in colour codes. Use it for error messages
 * and file names, which may contain such characters.
 */
export function visible(text: string): string {
  return text.replace(controls, escapeSequence);
}

function escapeSequence(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Returns the text in one line, without control characters. */
export function printable(text: string): string {
  return visible(text.replace(/[\t-\r\u0085\u2028\u2029]+/g, ' '));
}

/** Returns a deep copy of `value` in which every string is a single line without control characters. */
export function allPrintable<T>(value: T): T {
  if (typeof value === 'string') return printable(value) as T;
  if (Array.isArray(value)) return value.map(allPrintable) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, allPrintable(one)])) as T;
}

/**
 * Escapes control characters, but keeps colour codes. Call this function directly before printing. In GitHub Actions,
 * also escapes `##[` and `::`, which would start a workflow command.
 */
export function sanitizeForTerminal(
  text: string,
  env: Readonly<Record<string, string | undefined>> = process.env,
): string {
  const safe = text
    // eslint-disable-next-line no-control-regex
    .split(/(\u001b\[\d+m)/)
    .map((part, at) => (at % 2 === 1 ? part : visible(part).replace(/[\v\f\u0085\u2028\u2029]|\r(?!\n)/g, ' ')))
    .join('');
  if (env['GITHUB_ACTIONS'] !== 'true') return safe;
  return safe.replace(/^(\s*:):/gm, '$1\u200b:').replaceAll('##[', '##\u200b[');
}
