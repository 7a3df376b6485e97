/** Prints a line of the user's code between its neighbours, for the terminal of the run itself. */
import { readFileSync, statSync } from 'node:fs';
import { shownName } from '../../base/outside-data.js';
import { hideSecrets } from '../../base/passwords.js';
import { printable } from '../../base/terminal-text.js';
import { chunks } from './text.js';

const largestFileBytes = 5_000_000;
/** A longer line is minified code, of which a frame would show an unrelated part. */
const longestLine = 2_000;
/** Matches the text of a string that is more likely data than code, such as an e-mail address or an API key. */
const dataLiteral = /(?<=(['"`]))[\w.+:!-]*[@\d][\w@.+:!-]*(?=\1)/g;

/** Reads a source file. Returns null if it is unreadable, huge, or not a regular file. */
export function readSource(file: string): string | null {
  try {
    const stats = statSync(file);
    return stats.isFile() && stats.size <= largestFileBytes ? readFileSync(file, 'utf8') : null;
  } catch {
    return null;
  }
}

/** Returns up to three numbered lines, cut to `width`. Empty if the source has no such line. */
export function codeFrame(source: string, line: number, width: number): readonly string[] {
  // These are the line terminators by which V8 numbers the lines of a stack trace.
  const all = source
    .replace(/^\ufeff/, '')
    .trimEnd()
    .split(/\r\n|[\n\r\u2028\u2029]/);
  if (line < 1 || line > all.length) return [];
  const first = Math.max(1, line - 1);
  const texts = all.slice(first - 1, line + 1).map((text) => text.replaceAll('\t', '  '));
  if (texts.some(({ length }) => length > longestLine)) return [];
  const indent = Math.min(...texts.map((text) => text.search(/\S/)).filter((column) => column >= 0));
  const digits = String(first + texts.length - 1).length;
  return texts.map((text, at) => {
    const gutter = `${first + at === line ? '>' : ' '} ${String(first + at).padStart(digits)} | `;
    const code = hideSecrets(text.slice(indent)).replace(dataLiteral, (literal) => shownName(literal));
    const [shown, ...cut] = chunks(printable(code), width - gutter.length - 1);
    return `${gutter}${shown}${cut.length > 0 ? '…' : ''}`.trimEnd();
  });
}
