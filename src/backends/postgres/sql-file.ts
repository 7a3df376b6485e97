/** Reads an SQL file, such as the output of `pg_dump`, and splits it into statements by the rules of `psql`. */
import { decodeText, readSmallBytes } from '../../base/small-file.js';

export interface Statement {
  /** The statement without its semicolon and leading comments, or a command of `psql` such as `\connect app`. */
  readonly text: string;
  readonly line: number;
  /** The lines of data that follow `COPY ... FROM stdin`. */
  readonly data?: string;
}

const restoreAdvice = 'Convert it to SQL: pg_restore --schema-only --file schema.sql DUMP';
const notPlain = [
  [/^PGDMP/, `it is a dump in the custom format. ${restoreAdvice}`],
  [/^toc\.dat\0/, `it is a dump in the tar format. ${restoreAdvice}`],
  // The first bytes of gzip, Zstandard and LZ4.
  [/^(.\x8b|\(\xb5\/\xfd|."M[^ -~])/s, 'it is compressed. Unpack it first'],
] as const;

/** Returns the text of an SQL file. Throws an error with the reason if the file is not plain SQL. */
export function readSqlFile(path: string): string {
  let bytes: Buffer;
  try {
    bytes = readSmallBytes(path);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EISDIR') throw cause;
    throw new Error(`it is a folder. Is it a dump in the directory format? ${restoreAdvice}`, { cause });
  }
  const head = bytes.toString('latin1', 0, 4096);
  let text: string;
  try {
    text = decodeText(bytes);
  } catch (cause) {
    const [, why] = notPlain.find(([start]) => start.test(head)) ?? [];
    if (why !== undefined) throw new Error(why, { cause });
    const [, encoding] = /^SET client_encoding = '(LATIN[12]|WIN125\d)'/m.exec(head) ?? [];
    if (encoding === undefined) throw cause;
    text = new TextDecoder(encoding.replace('WIN', 'windows-')).decode(bytes);
  }
  // Converts only the kind of line end that the first line has. In a file with LF, a CRLF can be data in a string.
  return /^[^\n]*\r(?!\n)/.test(text)
    ? text.replace(/\r\n?/g, '\n')
    : text.replaceAll(/\r?\n/.exec(text)?.[0] ?? '\n', '\n');
}

const letter = String.raw`A-Za-z_\u0080-\uffff`;
const tokens = new RegExp(
  [
    String.raw`--[^\r\n]*|\\[^\n]*|/\*`,
    String.raw`[Ee]'[^'\\]*(?:(?:\\.|'')[^'\\]*)*'|'[^']*'|"[^"]*"`,
    String.raw`(\$(?:[${letter}][${letter}\d]*)?\$).*?(?:\1|$)`,
    String.raw`[${letter}][${letter}\d$]*|\S`,
  ].join('|'),
  'gs',
);
const routine = /^create\s+(or\s+replace\s+)?(function|procedure)\b/i;
const copyFromFile = /^copy\b.*\bfrom\s+stdin\b/is;

export function statementsIn(sql: string): readonly Statement[] {
  const statements: Statement[] = [];
  const scanner = new RegExp(tokens);
  let start: number | null = null;
  /** Number of open brackets, and of open blocks in a function with `BEGIN ATOMIC`. */
  let depth = 0;
  let previous = '';
  let line = 1;
  let counted = 0;
  const add = (from: number, until: number): void => {
    line += sql.slice(counted, from).split('\n').length - 1;
    counted = from;
    const text = sql.slice(from, until).trimEnd();
    if (!copyFromFile.test(text)) return void statements.push({ text, line });
    const lineEnd = indexOrEnd(sql, /\n/g, until);
    const dataEnd = indexOrEnd(sql, /\n\\\.[ \t]*(\r|\n|$)/g, lineEnd);
    const data = sql.slice(lineEnd + 1, dataEnd + 1);
    if (/\r\\\.(\r|\n|$)/.test(sql.slice(until, dataEnd + 1)))
      throw new Error(`the COPY data in line ${line} has different line endings (CR) than the first line`);
    // PostgreSQL wants one kind of line end. Only in CSV can a CRLF be part of a value.
    statements.push({ text, line, data: /\bcsv\b/i.test(text) ? data : data.replaceAll('\r\n', '\n') });
    scanner.lastIndex = dataEnd + '\n\\.'.length;
  };
  for (let match = scanner.exec(sql); match !== null; match = scanner.exec(sql)) {
    const token = match[0].toLowerCase();
    if (token === '/*') scanner.lastIndex = endOfComment(sql, match.index);
    else if (token.startsWith('\\') && start === null) add(match.index, scanner.lastIndex);
    else if (token === ';' && depth <= 0) {
      if (start !== null) add(start, match.index);
      [start, depth] = [null, 0];
    } else if (!token.startsWith('--')) {
      start ??= match.index;
      const isBody = previous === 'begin' && token === 'atomic' && routine.test(sql.slice(start, match.index));
      if (token === '(' || isBody || (token === 'case' && depth > 0 && previous !== 'as' && previous !== '.'))
        depth += 1;
      else if (token === ')' || (token === 'end' && depth > 0 && previous !== 'as' && previous !== '.')) depth -= 1;
      previous = token;
    }
  }
  if (start !== null) add(start, sql.length);
  return statements;
}

function indexOrEnd(sql: string, pattern: RegExp, from: number): number {
  pattern.lastIndex = from;
  return pattern.exec(sql)?.index ?? sql.length;
}

/** Returns the position after the block comment that begins at `start`. In PostgreSQL, such comments can be nested. */
function endOfComment(sql: string, start: number): number {
  let depth = 0;
  for (const { 0: mark, index } of sql.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += mark === '/*' ? 1 : -1;
    if (depth === 0) return start + index + mark.length;
  }
  throw new Error(`the comment in line ${sql.slice(0, start).split('\n').length} is not terminated`);
}
