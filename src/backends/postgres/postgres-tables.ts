/** Runs the SQL file that creates the tables of a user's app. */
import { relative } from 'node:path';
import { readSmallFile, whyUnreadable } from '../../base/small-file.js';
import { LockbenchError } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { closeConnection, openConnection } from './postgres-connection.js';

const connectLimitMs = 10_000;

export function readSqlFile(path: string): string {
  try {
    // Removes the `\restrict` and `\unrestrict` lines that pg_dump writes, because only psql understands them.
    return readSmallFile(path).replaceAll(/^\\(un)?restrict .*/gm, '');
  } catch (cause) {
    const message = `--sql: ${relative('', path)} cannot be read: ${whyUnreadable(cause)}`;
    throw new LockbenchError('BAD_ARGUMENT', message, 'Name a file with statements such as CREATE TABLE.', { cause });
  }
}

/** Returns whether a PostgreSQL error says that a table, type, schema or function already exists. */
export function alreadyExists(error: unknown): boolean {
  const { code, cause } = (error ?? {}) as { code?: unknown; cause?: unknown };
  return /^42(P07|P06|710|723)$/.test(String(code)) || (cause !== undefined && alreadyExists(cause));
}

/** Runs the statements in an SQL file. They run in one transaction, so a file with an error changes nothing. */
export async function runSqlFile(endpoint: NodeEndpoint, path: string): Promise<void> {
  const sql = readSqlFile(path);
  const client = await openConnection(endpoint, connectLimitMs, 'lockbench');
  try {
    await client.query(sql);
  } catch (cause) {
    if (alreadyExists(cause)) return;
    const { message, position } = cause as { message: string; position?: string };
    // PostgreSQL gives the error position in Unicode characters, but JavaScript indexes strings by UTF-16 units.
    const before = Array.from(sql).slice(0, Number(position) - 1);
    const line = position === undefined ? '' : `:${before.join('').split('\n').length}`;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--sql: ${relative('', path)}${line}: ${message}`,
      'The file must be plain SQL for PostgreSQL. To get it from your database: pg_dump --schema-only --no-owner --no-privileges --table TABLE',
      { cause },
    );
  } finally {
    closeConnection(client);
  }
}
