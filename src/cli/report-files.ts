/** Reads the values of `--report` and `--format` in the ways that people write them. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { extname } from 'node:path';
import { shellQuoted } from '../base/shell-text.js';

/** The report format for each ending of a file name. */
const formats: ReadonlyMap<string, string> = new Map([
  ...['html', 'markdown', 'json', 'csv', 'hgrm', 'hlog'].map((name) => [name, name] as const),
  ['htm', 'html'],
  ['md', 'markdown'],
  ['xml', 'junit'],
  ['txt', 'table'],
]);

/** Returns a path that a hint may suggest for `--report`: this one, or a numbered one if a file would be replaced. */
export function unusedPath(path: string): string {
  const { path: expanded } = splitReport(path);
  const ending = extname(path);
  const numbered = (given: string, number: number): string =>
    number === 1 ? given : `${given.slice(0, given.length - ending.length)}-${number}${ending}`;
  let number = 1;
  while (existsSync(numbered(path, number)) || existsSync(numbered(expanded, number))) number += 1;
  return shellQuoted(numbered(path, number));
}

export const reportHint = (): string =>
  `Example: --report ${unusedPath('result.html')} --report junit=${unusedPath('out.xml')}`;

/** Returns the name of a report format. Also accepts capitals, and endings of files such as `md`. */
export function formatNamed(name: string): string {
  const plain = name.trim().toLowerCase();
  return formats.get(plain) ?? plain;
}

/** Returns the report format that the ending of a file name stands for. Null if there is none. */
export function formatOfFile(path: string): string | null {
  return formats.get(extname(path).slice(1).toLowerCase()) ?? null;
}

export interface ReportValue {
  /** Null if the value is a path with an unknown ending. */
  readonly format: string | null;
  readonly path: string;
  /** True if the value is only a path. */
  readonly isBare: boolean;
}

/** Splits a value such as `junit=out.xml`, `junit:out.xml` or `out.xml`. */
export function splitReport(text: string): ReportValue {
  const [, name, rest = ''] = /^([\w -]+)(?:[=:,](.*))?$/s.exec(text) ?? [];
  // The shell does not replace `~` in the middle of a word.
  const path = (name === undefined ? text : rest).replace(/^~(?=\/)/, () => homedir());
  return { format: name === undefined ? formatOfFile(path) : formatNamed(name), path, isBare: name === undefined };
}
