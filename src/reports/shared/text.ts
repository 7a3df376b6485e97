import { printable } from '../../base/terminal-text.js';
import { splitAtCommand } from '../../base/command-line.js';
import { stringWidth } from './width.js';

/**
 * Wraps text to `width` characters. A shell command at the end of the text gets its own line and is never wrapped.
 * @param first Prefix of the first line
 * @param hang Indentation of the other lines
 */
export function wrap(text: string, width: number, first = '', hang = first.length): string[] {
  const lines: string[] = [];
  const indent = ' '.repeat(hang);
  const wordLimit = Math.max(8, width - hang);
  let line = first;
  let empty = true;
  const [prose, command] = splitAtCommand(printable(text));
  const words = prose
    // An option that users paste stays on one line with its value, and so does a number with its percent sign.
    .split(/(?<!add --accept) +(?!%| )/)
    .filter((word) => word !== '')
    .flatMap((word) => (word.startsWith('--accept ') ? word : chunks(word, wordLimit)));
  for (const word of words) {
    if (!empty && stringWidth(`${line} ${word}`) > width) {
      lines.push(line);
      line = indent;
      empty = true;
    }
    line += empty ? word : ` ${word}`;
    empty = false;
  }
  return [...lines, line.trimEnd(), ...(command === null ? [] : [`${indent}  ${command}`])];
}

/** Cuts text into parts of at most `size` terminal columns. */
export function chunks(word: string, size: number): string[] {
  if (stringWidth(word) <= size) return [word];
  const parts = [''];
  for (const { segment } of new Intl.Segmenter().segment(word))
    if (stringWidth(parts.at(-1) + segment) > size) parts.push(segment);
    else parts[parts.length - 1] += segment;
  return parts;
}

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Names a number of thresholds, as in "meets both limits". */
export const limitsText = (count: number): string => ['your limit', 'both limits'][count - 1] ?? `all ${count} limits`;
