/**
 * Placeholders for values that lockbench must not show. A hidden value first becomes a mark, which is equal for equal
 * values in all workers. Marks only travel between lockbench's processes: `numbered` or `generalized` must replace them
 * before a text is printed or stored.
 */
import { createHmac, randomUUID } from 'node:crypto';

/** Without this secret, a mark says nothing about its value. A worker takes over the secret of the main process. */
export const marking = { secret: randomUUID() as string };

/** A mark is three private-use characters, so it is as wide as its placeholder. Fewer are left if a text was cut. */
const markLength = 3;
const marks = /[\uE000-\uEFFF]{1,3}/g;
const marksAndBlanks = new RegExp(`${marks.source}|\\?`, 'g');

export function markOf(value: string): string {
  const digest = createHmac('sha256', marking.secret).update(value).digest();
  const codes = Array.from({ length: markLength }, (_, at) => 0xe000 + (digest.readUInt16BE(2 * at) % 0x1000));
  return String.fromCharCode(...codes);
}

/** Replaces the marks in a text, or anywhere in JSON data, by `<1>`, `<2>` and so on, in the order of their appearance. */
export function numbered<Data>(data: Data): Data {
  const numbers = new Map<string, number>();
  const placeholderOf = (mark: string): string =>
    mark.length < markLength ? '' : `<${numbers.getOrInsert(mark, numbers.size + 1)}>`;
  return JSON.parse(JSON.stringify(data).replace(marks, placeholderOf)) as Data;
}

/** Replaces each mark by `?`, in a text that stands for several commands. Keeps the marks that `other` has too. */
export function generalized(text: string, other = ''): string {
  const others = other.match(marksAndBlanks) ?? [];
  let at = 0;
  return text.replace(marksAndBlanks, (mark) => (mark === others[at++] ? mark : '?'));
}
