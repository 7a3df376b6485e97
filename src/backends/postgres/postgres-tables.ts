/** Runs an SQL file, such as a dump with the tables of a user's app. */
import { createHash } from 'node:crypto';
import { relative } from 'node:path';
import { Query, type Client } from 'pg';
import { after } from '../../base/clock.js';
import { shellQuoted } from '../../base/shell-text.js';
import { whyUnreadable } from '../../base/small-file.js';
import { LockbenchError } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { closeConnection, openConnection } from './postgres-connection.js';
import { readExistingObjects } from './existing-objects.js';
import { checkOnlyAdds, type Harmful } from './only-adding.js';
import { readSqlFile, statementsIn, type Statement } from './sql-file.js';
import { existingReason, SqlRules, type SqlError } from './sql-rules.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';

const connectLimitMs = 10_000;
const statementLimitMs = 120_000;
const shownCharacters = 60;
const shownRefusals = 5;
const fileHint =
  'The file must be plain SQL for PostgreSQL. To get it from your database: pg_dump --schema-only DATABASE';

/**
 * Lines of a dump that only tell `psql` how to read it. lockbench runs no commands of `psql`, and always sends UTF-8.
 */
const forReader = /^(\\(un)?restrict\b|SET\s+client_encoding\b)/i;
const transactionEnd = /^(COMMIT|END|ROLLBACK|ABORT)(\s+(WORK|TRANSACTION))?$/i;
/** Statements that need no savepoint, because they cannot be skipped, or would end the savepoint. */
const unguarded = /^(INSERT|COPY|COMMIT|END|ROLLBACK|ABORT|SAVEPOINT|RELEASE|SET\s+TRANSACTION|BEGIN|START)\b/i;

/**
 * 25001 is a statement that cannot run in a transaction, and 2D000 a procedure that commits.
 * Statements about the whole server stay refused, because it can be the user's own.
 */
const needsCommit = (text: string, { code = '' }: SqlError): boolean =>
  code === '2D000' ||
  (code === '25001' &&
    /^(VACUUM|REINDEX|CLUSTER|(CREATE|DROP)\s+(UNIQUE\s+)?INDEX|ALTER\s+(TABLE|TYPE))\b/i.test(text));

export interface Skipped extends Statement {
  readonly reason: string;
}

/**
 * Runs an SQL file in one transaction, so a file with an error changes nothing, unless it has a `COMMIT` of its own,
 * or a statement that needs one, such as `CREATE INDEX CONCURRENTLY`.
 * Returns the statements that were skipped. The caller must show them to the user: see `skippedText`.
 * @param isExternal True on a server of the user. The file is then refused unless it only adds objects.
 */
export async function runSqlFile(
  endpoint: NodeEndpoint,
  path: string,
  isExternal = false,
): Promise<readonly Skipped[]> {
  const { statements, dumpedFrom } = loadSqlFile(path);
  await loadSqlParser();
  const withheld = isExternal ? await withheldStatements(endpoint, path, statements) : null;
  const client = await openConnection(endpoint, connectLimitMs, 'lockbench');
  const rules = new SqlRules();
  const skipped: Skipped[] = [];
  const runAlone = async (text: string): Promise<string | null> => {
    await send(client, 'ROLLBACK TO lockbench; COMMIT');
    const reason = await send(client, text).then(
      () => (rules.succeeded(), null),
      (error: SqlError) => rules.whyHarmless(error) ?? Promise.reject(error),
    );
    await send(client, 'BEGIN');
    return reason;
  };
  /** Runs a statement. Returns the reason if it was skipped. */
  const run = async ({ text, data }: Statement): Promise<string | null> => {
    const isGuarded = !unguarded.test(text);
    if (isGuarded) await send(client, 'SAVEPOINT lockbench');
    let reason: string | null = null;
    try {
      await send(client, text, data);
      rules.succeeded();
    } catch (error) {
      if (isGuarded && needsCommit(text, error as SqlError)) return runAlone(text);
      reason = isGuarded ? rules.whyHarmless(error as SqlError) : null;
      if (reason === null) throw error;
      await send(client, 'ROLLBACK TO lockbench');
    }
    if (isGuarded) await send(client, 'RELEASE lockbench');
    if (transactionEnd.test(text)) await send(client, 'BEGIN');
    // A new value of an enum can be used only after a commit.
    if (/^ALTER\s+TYPE\b.*\bADD\s+VALUE\b/is.test(text)) await send(client, 'COMMIT; BEGIN');
    return reason;
  };
  let current: Statement | null = null;
  let version = 0;
  try {
    version = parseInt((await client.query<{ server_version: string }>('SHOW server_version')).rows[0]!.server_version);
    await send(client, 'BEGIN');
    for (current of statements) {
      const reason = rules.whySkipped(current.text) ?? withheld?.get(current) ?? (await run(current));
      if (reason !== null) skipped.push({ ...current, reason });
    }
    current = null;
    // Behind a pooler, other clients get this session later. They must not get the empty `search_path` of a dump.
    await send(client, 'SET CONSTRAINTS ALL IMMEDIATE; RESET SESSION AUTHORIZATION; RESET ROLE; RESET ALL; COMMIT');
    if (isExternal) loadedFiles.add(loadKey(endpoint, statements));
    return skipped;
  } catch (cause) {
    const { message, where } = cause as SqlError;
    const place = current === null ? '' : `:${lineOf(current, cause as SqlError)}`;
    const extensions = skipped.filter(({ text }) => /^CREATE\s+EXTENSION\b/i.test(text));
    const facts = [
      ...skippedText(path, extensions),
      ...(dumpedFrom > version
        ? [`The dump is from PostgreSQL ${dumpedFrom}, but the server has version ${version}`]
        : []),
    ];
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${relative('', path)}${place}: ${message}${where?.startsWith('COPY ') === true ? ` (${where})` : ''}`,
      facts.length === 0
        ? fileHint
        : `${facts.join('.\n')}.\nTo use another server, set --postgres. To dump less, use pg_dump --table TABLE.`,
      { cause },
    );
  } finally {
    closeConnection(client);
  }
}

/** The files that this process has run on a user's database. Each run of a sweep loads its file again. */
const loadedFiles = new Set<string>();

function loadKey({ host, port, database }: NodeEndpoint, statements: readonly Statement[]): string {
  return createHash('sha256')
    .update(JSON.stringify([host, port, database, statements]))
    .digest('hex');
}

/** Returns the statements that must not reach a user's server, with the reason. Throws if the file needs one of them. */
async function withheldStatements(
  endpoint: NodeEndpoint,
  path: string,
  statements: readonly Statement[],
): Promise<ReadonlyMap<Statement, string>> {
  const { skipped, harmful } = checkOnlyAdds(statements, await readExistingObjects(endpoint));
  if (harmful.length > 0 && !loadedFiles.has(loadKey(endpoint, statements))) throw refusal(endpoint, path, harmful);
  return new Map([...skipped, ...harmful.map(({ statement }) => [statement, existingReason] as const)]);
}

function refusal(endpoint: NodeEndpoint, path: string, harmful: readonly Harmful[]): LockbenchError {
  const file = relative('', path);
  const lines = harmful
    .slice(0, shownRefusals)
    .map(({ statement: { text, line }, why }) => `${file}:${line}: "${startOf(text)}" ${why}`);
  if (harmful.length > lines.length) lines.push(`and ${harmful.length - lines.length} more`);
  const { host, port, username = 'postgres', database = 'postgres' } = endpoint;
  const words = ['-h', host, '-p', String(port), '-U', username, '-d', database, '-f', file];
  return new LockbenchError(
    'BAD_ARGUMENT',
    [`no statement of ${file} was run, because on your own server --sql may only add new objects`, ...lines].join('\n'),
    `If you want these changes, run the file yourself, and then omit --sql: psql ${words.map(shellQuoted).join(' ')}`,
  );
}

/** Returns one sentence for each reason why statements of a file were skipped. */
export function skippedText(path: string, skipped: readonly Skipped[]): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)].map(([reason, [first, ...more]]) => {
    const others = more.length === 0 ? '' : ` and ${more.length} more (up to line ${more.at(-1)!.line})`;
    return `${relative('', path)}:${first.line}: skipped "${startOf(first.text)}"${others}, because ${reason}`;
  });
}

function startOf(text: string): string {
  // A role or a user mapping can have a password.
  const start = text.split(/\s+\(?\n|\n|(?<=\bpassword)\s+E?['$]/i, 1)[0]!.slice(0, shownCharacters);
  return start === text ? text : `${start} ...`;
}

/** Returns the statements of a file, and the version of the server that it was dumped from (NaN if unknown). */
export function loadSqlFile(path: string): { readonly statements: readonly Statement[]; readonly dumpedFrom: number } {
  const refuse = (what: string, hint: string, cause?: unknown): never => {
    throw new LockbenchError('BAD_ARGUMENT', `${relative('', path)}${what}`, hint, { cause });
  };
  let sql = '';
  let statements: readonly Statement[] = [];
  try {
    sql = readSqlFile(path);
    statements = statementsIn(sql).filter(({ text }) => !forReader.test(text));
  } catch (cause) {
    refuse(` cannot be read: ${whyUnreadable(cause)}`, fileHint, cause);
  }
  if (sql.startsWith('--\n-- PostgreSQL database cluster dump')) refuse(' is a dump of a whole server', fileHint);
  const command = statements.find(({ text }) => /^\\(?!(c|connect|encoding)\s)/.test(text));
  if (command !== undefined) refuse(`:${command.line}: only psql can run ${startOf(command.text)}`, fileHint);
  return { statements, dumpedFrom: Number(/^-- Dumped from database version (\d+)/m.exec(sql)?.[1]) };
}

/** The methods of a connection of `pg` that send the data of `COPY`. */
interface CopyConnection {
  sendCopyFromChunk(chunk: Buffer): void;
  endCopyFrom(): void;
}

function send(client: Client, text: string, data = ''): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = after(statementLimitMs, () => reject(new Error(`no reply within ${statementLimitMs / 1000} s`)));
    const query = new Query(text, (error?: Error | null) => {
      stop();
      if (error == null) resolve();
      else reject(error);
    });
    const handleCopyInResponse = (connection: CopyConnection): void => {
      connection.sendCopyFromChunk(Buffer.from(data));
      connection.endCopyFrom();
    };
    client.query(Object.assign(query, { handleCopyInResponse }));
  });
}

function lineOf({ text, line }: Statement, { position = '1' }: SqlError): number {
  // PostgreSQL counts Unicode characters, but JavaScript indexes strings by UTF-16 units.
  const before = Array.from(text).slice(0, Number(position) - 1);
  return line + before.filter((character) => character === '\n').length;
}
