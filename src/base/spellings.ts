/** The ways in which clients and loggers write a secret, so that each of them can be masked. */
import { inspect } from 'node:util';

const json = (text: string): string => JSON.stringify(text).slice(1, -1);

/** Escapes a text as `console.log` does inside an object, for a string that is not enclosed in single quotes. */
const inspected = (text: string): string => Array.from(text, (character) => inspect(character).slice(1, -1)).join('');

const encodings: readonly ((text: string) => string)[] = [
  (text) => text,
  json,
  // Python and PHP also escape the characters outside ASCII, and PHP escapes the slash.
  (text) => json(text).replace(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`),
  (text) => json(text).replaceAll('/', '\\/'),
  inspected,
  (text) => inspected(text).replaceAll("'", "\\'"),
  (text) => encodeURIComponent(text),
  (text) => Object.assign(new URL('redis://host'), { password: text }).password,
  (text) => new URLSearchParams({ q: text }).toString().slice('q='.length),
  // A string in SQL, and a word in a shell.
  (text) => text.replaceAll("'", "''"),
  (text) => text.replaceAll("'", "'\\''"),
];

/** A shorter line of a secret, or a shorter secret as bytes, can also occur in ordinary text. */
const shortestLine = 16;
const fewestBytes = 6;

/** Returns all spellings of a secret. It can be encoded twice, as in a logged object that contains a JSON text. */
export function spellingsOf(secret: string): readonly string[] {
  // `console.log` prints each line of a long string separately.
  const texts = [secret, ...secret.split(/\r?\n/).filter(({ length }) => length >= shortestLine)];
  const encode = (all: Iterable<string>): Set<string> =>
    new Set([...new Set(all)].flatMap((text) => encodings.map((encoding) => encoding(text))));
  const bytes = Buffer.from(secret);
  const asBuffer = bytes.length < fewestBytes ? [] : [bytes.toString('hex').replace(/..(?!$)/g, '$& ')];
  return [...encode(encode(texts)), ...asBuffer];
}
