/** Finds the PostgreSQL rows in which a lock is stored, and moves their timestamps back to make the lease expire. */
import { postgresAdminCommands } from '../../backends/postgres/postgres-admin-commands.js';
import type { Admin } from '../../servers/admin-commands.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Aging } from '../stories/history.js';
import { aged, type StoredLocks } from './stored-locks.js';

const limitMs = 1_500;
/**
 * Tables of this size or more are not scanned. They are probably in use, and a full scan would slow the server down.
 */
const mostBytes = 20_000_000;

const tables = `SELECT relname::text, oid::regclass::text, pg_relation_size(oid) < ${mostBytes} FROM pg_class
  WHERE relkind IN ('r', 'p', 'v') AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)`;

export function lockRows(endpoint: NodeEndpoint): StoredLocks {
  return {
    async age(name, commands) {
      const admin = await postgresAdminCommands.openAdmin(endpoint, limitMs).catch(() => null);
      // Ignore errors, because a user's own server may forbid these statements. The test then stays undecided.
      return (
        admin &&
        ageRows(admin, name, commands)
          .catch(() => null)
          .finally(() => admin.close())
      );
    },
  };
}

/** Backdates the timestamps in the lock's rows. Returns null if the rows cannot be identified reliably. */
async function ageRows(admin: Admin, name: string, commands: string): Promise<Aging['row']> {
  const rowsOf = async <T>(sql: string, ...values: string[]): Promise<readonly T[]> =>
    (await admin.call(sql, ...values)) as unknown as readonly T[];
  const words = new Set(commands.toLowerCase().split(/[^\w$]+/));
  const used = (await rowsOf<[string, string, number]>(tables)).filter(([plain]) => words.has(plain.toLowerCase()));
  // Support only locks with one small table. With more tables, we could miss timestamps such as heartbeats.
  if (used.length !== 1 || used[0]![2] !== 1) return null;
  const [, table] = used[0]!;
  const valuesOfLock = (): Promise<readonly [row: string, column: string, value: string][]> =>
    rowsOf(
      `SELECT stored.ctid::text, quote_ident(field.key), field.value FROM ${table} AS stored, jsonb_each_text(to_jsonb(stored.*)) AS field
        WHERE strpos(to_jsonb(stored.*)::text, $1) > 0 AND field.value IS NOT NULL AND strpos(field.value, $1) <> 1`,
      name,
    );
  const values = await valuesOfLock();
  const times = values
    .map(([row, column, value]) => ({ row, column, ...aged(value) }))
    .filter(({ latestMs }) => latestMs > -Infinity);
  for (const row of new Set(times.map((time) => time.row))) {
    const own = times.filter((time) => time.row === row);
    const changes = own.map(({ column }, at) => `${column} = $${at + 2}`).join(', ');
    await rowsOf(`UPDATE ${table} SET ${changes} WHERE ctid = $1::tid`, row, ...own.map(({ text }) => text));
  }
  const stored = await rowsOf(`SELECT 1 FROM ${table} AS stored WHERE strpos(to_jsonb(stored.*)::text, $1) > 0`, name);
  // Read the row again, because a trigger may have reset the timestamp to the current time.
  const isOld = (await valuesOfLock()).every(([, , value]) => aged(value).latestMs === -Infinity);
  if (values.length + stored.length === 0) return null;
  return { table, isOld, latestMs: Math.max(...times.map(({ latestMs }) => latestMs)) };
}
