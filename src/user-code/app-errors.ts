/** Puts the errors of an app into words. */
import { inspect, stripVTControlCharacters } from 'node:util';
import { LockbenchError } from '../contract/index.js';
import { hideSecrets } from '../base/passwords.js';
import { placeIn, placeText } from './user-code.js';
import { errorText } from '../base/error-text.js';

const mostLines = 30;
const longestLine = 1000;

/** Returns the message of an error in one line, without secrets. */
export function messageOf(error: unknown): string {
  const { message, cause } = Object(error) as Partial<Error>;
  // Prefers the cause, because ORMs wrap the error of the database in an error that only repeats the statement.
  const inner = cause instanceof Error && cause !== error ? cause.message : '';
  const text = hideSecrets(String(inner || message || errorText(error))).trim();
  // ORMs put the reason below an excerpt of the code. A message that is JSON ends with a bracket.
  const last = text.split('\n').at(-1)!;
  return /\p{L}/u.test(last) ? last : text.replace(/\s+/g, ' ');
}

/** Returns an error and the errors that it wraps. */
export function chainOf(error: unknown, depth = 0): readonly unknown[] {
  const { cause, errors, original } = Object(error) as Record<string, unknown>;
  const inner = depth > 4 ? [] : [cause, original, errors].flat().filter((one) => one != null);
  return [error, ...inner.slice(0, 5).flatMap((one) => chainOf(one, depth + 1))];
}

/** Removes secrets, stack frames, colours and empty lines from a program's output. Of a long text, keeps both ends. */
function readable(text: string): string {
  const lines = hideSecrets(stripVTControlCharacters(text))
    .split(/\r?\n/)
    .map((line) => (/^\s+at .*[:(].* \{$/.test(line) ? '{' : line.trimEnd().slice(0, longestLine)))
    .filter((line) => !/^(\s+at .*[:(].*|\s*\^*|Node\.js v[\d.]+)$/.test(line));
  if (lines.length > mostLines) lines.splice(mostLines / 3, lines.length - mostLines, '...');
  return lines.join('\n');
}

/** Returns all that an error says: its causes, the details of a database, and the output of a failed program. */
export function wholeMessageOf(error: unknown): string {
  const parts = chainOf(error).flatMap((one) => {
    const { message, detail, stderr, stdout } = Object(one) as Record<string, string | Buffer | undefined>;
    return [message ?? (typeof one === 'string' ? one : inspect(one)), detail, stdout, stderr];
  });
  const texts = parts.map((part) => String(part ?? '').trim());
  const whole = texts.reduce((all, text) => (all.includes(text) ? all : `${all}\n${text}`));
  return readable(whole) || hideSecrets(String(error));
}

export interface Thrown {
  readonly text: string;
  /** The line of the user's code, such as `seed.js:12`. Null if it is not known. */
  readonly place: string | null;
}

export function thrownOf(error: unknown): Thrown {
  const place = chainOf(error)
    .map(placeIn)
    .findLast((one) => one !== null);
  return { text: wholeMessageOf(error), place: place === undefined ? null : placeText(place) };
}

/** Returns the end of a sentence, such as " at seed.js:12: no such table". */
export const thrownText = ({ text, place }: Thrown): string => `${place === null ? '' : ` at ${place}`}: ${text}`;

/** Adds the last output of the app to an error of its start, because a program often prints its reason and exits. */
export function withOutput(error: unknown, output: string): unknown {
  if (!(error instanceof LockbenchError) || error.code !== 'BAD_PLUGIN') return error;
  const lines = readable(output).split('\n');
  const more = lines.filter((line) => !error.message.includes(line.trim())).map((line) => `\n  ${line}`);
  if (more.length === 0) return error;
  return new LockbenchError(error.code, `${error.message}\nLast output from the app:${more.join('')}`, error.hint);
}

export function setupError(label: string, thrown: Thrown): LockbenchError {
  return new LockbenchError(
    'BAD_PLUGIN',
    `${label}: setup threw${thrownText(thrown)}`,
    'setup runs once, on empty servers. --sql FILE creates the tables before it.',
  );
}

/** Returns a text such as "status 500" if an answer of a call is an error of an HTTP server. Otherwise returns null. */
export function serverErrorIn(answer: unknown): string | null {
  const { status, statusCode } = Object(answer) as Record<string, unknown>;
  const code = [status, statusCode].find((one) => typeof one === 'number');
  return code !== undefined && code >= 500 && code < 600 ? `status ${code}` : null;
}
