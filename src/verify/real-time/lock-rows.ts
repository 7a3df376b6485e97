/**
 * Finds the PostgreSQL rows in which a lock is stored, and moves their timestamps back to make the lease expire. The
 * table can also have rows of the user's app, which must never change. On a user's server, the name of the lock
 * contains the random ID of the run. So a row belongs to the run if it was inserted with this name as its key.
 */
import { postgresAdminCommands } from '../../backends/postgres/postgres-admin-commands.js';
import type { Admin } from '../../servers/admin-commands.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Aging } from '../test-cases/history.js';
import { aged, type StoredLocks } from './stored-locks.js';

const limitMs = 1_500;
/**
 * Tables of this size or more are not scanned. They are probably in use, and a full scan would slow the server down.
 */
const mostBytes = 20_000_000;

const tables = `SELECT relname::text, oid::regclass::text FROM pg_class
  WHERE relkind IN ('r', 'p', 'v') AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)`;

/** Includes the partitions of the table, and the tables that inherit from it. */
const isSmall = `WITH RECURSIVE parts (id) AS (
    SELECT $1::text::regclass::oid UNION SELECT inhrelid FROM pg_inherits JOIN parts ON inhparent = id
  ) SELECT sum(pg_relation_size(id)) < ${mostBytes} FROM parts`;

/** Counts the rows that this transaction has written in all tables, also through triggers, rules and foreign keys. */
const writtenRows = 'SELECT sum(n_tup_ins + n_tup_upd + n_tup_del)::int FROM pg_stat_xact_user_tables';

/** Selects and locks all values of the rows that mention `$1`. A `ctid` is unique only together with its `tableoid`. */
function valuesIn(table: string): string {
  return `SELECT stored.tableoid::text || ' ' || stored.ctid::text, field.key, field.value, EXISTS (
      SELECT FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey)
      WHERE indrelid = stored.tableoid AND indisunique AND attname = field.key
    ) FROM ${table} AS stored, jsonb_each_text(to_jsonb(stored.*)) AS field
    WHERE strpos(to_jsonb(stored.*)::text, $1) > 0 AND field.value IS NOT NULL FOR UPDATE OF stored`;
}

type Value = readonly [row: string, column: string, value: string, isInUniqueKey: number];

export function lockRows(endpoint: NodeEndpoint): StoredLocks {
  return {
    async age(name, commands) {
      const admin = await postgresAdminCommands.openAdmin(endpoint, limitMs).catch(() => null);
      // Ignore errors, because a user's own server may forbid these statements. The test then stays undecided.
      // Closing the connection undoes all changes that were not committed.
      return (
        admin &&
        ageRows(admin, name, commands)
          .catch(() => null)
          .finally(() => admin.close())
      );
    },
  };
}

/** Backdates the timestamps in the lock's rows. Returns null if this could change anything else. */
async function ageRows(admin: Admin, name: string, commands: string): Promise<Aging['row']> {
  const rowsOf = async <T>(sql: string, ...values: string[]): Promise<readonly T[]> =>
    (await admin.call(sql, ...values)) as unknown as readonly T[];
  const numberOf = async (sql: string, ...values: string[]): Promise<number> =>
    (await rowsOf<[number]>(sql, ...values))[0]![0];
  const words = new Set(commands.toLowerCase().split(/[^\w$]+/));
  const used = (await rowsOf<[string, string]>(tables)).filter(([plain]) => words.has(plain.toLowerCase()));
  // Support only locks with one small table. With more tables, we could miss timestamps such as heartbeats.
  if (used.length !== 1) return null;
  const [plainName, table] = used[0]!;
  if ((await numberOf(isSmall, table)) !== 1) return null;
  await admin.call('BEGIN');
  await admin.call(`SET LOCAL lock_timeout = ${limitMs}`);
  const values = await rowsOf<Value>(valuesIn(table), name);
  const isOwnKey = ([, column, value, isInUniqueKey]: Value): boolean =>
    isInUniqueKey === 1 && value.includes(name) && isOnlyInserted(plainName, column, commands);
  const ownRows = new Set(values.filter(isOwnKey).map(([row]) => row));
  if (ownRows.size === 0 || values.some(([row]) => !ownRows.has(row))) return null;
  const timesIn = (all: readonly Value[]) =>
    all
      .filter((one) => !one[2].startsWith(name) && !isOwnKey(one))
      .map(([row, column, value]) => ({ row, column, ...aged(value) }))
      .filter(({ latestMs }) => latestMs > -Infinity);
  const times = timesIn(values);
  const changedRows = new Set(times.map(({ row }) => row));
  const writtenBefore = await numberOf(writtenRows);
  for (const row of changedRows) {
    const own = times.filter((time) => time.row === row);
    const changes = own.map(({ column }, at) => `"${column.replaceAll('"', '""')}" = $${at + 3}`).join(', ');
    const update = `UPDATE ${table} SET ${changes} WHERE tableoid = $1::oid AND ctid = $2::tid`;
    await rowsOf(update, ...row.split(' '), ...own.map(({ text }) => text));
  }
  // Runs deferred triggers now, so that their writes are counted.
  await admin.call('SET CONSTRAINTS ALL IMMEDIATE');
  if ((await numberOf(writtenRows)) !== writtenBefore + changedRows.size) return null;
  // Read the row again, because a trigger may have reset the timestamp to the current time.
  const isOld = timesIn(await rowsOf<Value>(valuesIn(table), name)).length === 0;
  await admin.call('COMMIT');
  return { table, isOld, latestMs: Math.max(...times.map(({ latestMs }) => latestMs)) };
}

/** Returns whether the statements in `commands` insert rows into `table`, and never give `column` another value. */
function isOnlyInserted(table: string, column: string, commands: string): boolean {
  if (!/^\w+$/.test(table + column)) return false;
  const sql = commands.replaceAll('"', '');
  const has = (pattern: string, text = sql): boolean => new RegExp(pattern, 'i').test(text);
  const inList = `\\([^()]*\\b${column}\\b[^()]*\\)`;
  // After a conflict in the column itself, this assignment changes nothing. ORMs often write it.
  const sameValue = new RegExp(`\\b${column}\\s*=\\s*excluded\\.${column}\\b`, 'gi');
  const rest = has(`\\bon\\s+conflict\\s*${inList}`) ? sql.replaceAll(sameValue, 'unchanged') : sql;
  return (
    has(`\\b(insert|merge)\\s+into\\s+(\\w+\\.)?${table}\\b`) &&
    !has(`(\\bset\\b|,)\\s*(${column}|${inList})\\s*=`, rest)
  );
}
