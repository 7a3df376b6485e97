/**
 * Manages the table in which the lock `postgres-lease` stores its leases. If an administrator has created the table
 * `lockbench_lease`, all benchmark runs share it. Otherwise, each run on a user's server creates its own table and
 * drops it at the end.
 */
import { createHash } from 'node:crypto';
import { LockbenchError } from '../../contract/index.js';
import { unlessForbidden, type Admin } from '../../servers/admin-commands.js';
import type { ServerSettings } from '../../servers/backend-servers.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';

const sharedTable = 'lockbench_lease';
const idDigits = 8;

export function leaseTableOf({ leaseTable = sharedTable }: Pick<NodeEndpoint, 'leaseTable'>): string {
  return leaseTable;
}

// `has_table_privilege` returns null if the table does not exist.
const may = (privilege: string): string => `has_table_privilege(to_regclass($1), '${privilege}')`;

const rights = `SELECT quote_ident(current_user), current_setting('transaction_read_only') = 'on',
  has_schema_privilege(current_schema(), 'CREATE'), ${may('SELECT')} AND ${may('INSERT')} AND ${may('UPDATE')}, ${may('DELETE')}`;

const tablesOfRuns = `SELECT relname::text FROM pg_class
  WHERE relname ~ '^${sharedTable}_[0-9a-f]{${idDigits}}$' AND relkind = 'r' AND pg_table_is_visible(oid) ORDER BY 1`;

/**
 * Returns the name of the lease table to use on a user's server. Rejects if the database user may neither use the
 * shared table nor create a new one.
 */
export async function chooseLeaseTable(admin: Admin, { keyPrefix, note }: ServerSettings): Promise<string> {
  const [[user, isReadOnly, mayCreate, mayUse, mayDelete]] = (await admin.call(rights, sharedTable)) as unknown as [
    [string, ...(number | null)[]],
  ];
  if (isReadOnly === 1)
    throw new LockbenchError(
      'NO_PERMISSION',
      'postgres-lease writes to a table, but the server in --postgres is read-only for this user',
      'Connect to the primary and not to a standby, or turn off the setting default_transaction_read_only.',
    );
  const ownTable = `${sharedTable}_${createHash('sha256').update(keyPrefix).digest('hex').slice(0, idDigits)}`;
  for (const table of await names(unlessForbidden(admin.call(tablesOfRuns))))
    if (table !== ownTable)
      note?.(
        `the table ${table} belongs to another run of lockbench, which is still active or was killed. ` +
          `If it was killed, run this SQL statement: DROP TABLE ${table}`,
      );
  if (mayUse === 1 && (mayDelete === 1 || mayCreate !== 1)) return sharedTable;
  if (mayCreate === 1) return ownTable;
  const create = `CREATE TABLE ${sharedTable} (name text PRIMARY KEY, owner text, ends_at timestamptz NOT NULL, token bigint NOT NULL);\n`;
  const isMissing = mayUse === null;
  throw new LockbenchError(
    'NO_PERMISSION',
    `postgres-lease needs a table, but the PostgreSQL user ${user} may not create one, and ` +
      (isMissing ? `there is no table ${sharedTable}` : `may not use the table ${sharedTable}`),
    `Run this SQL as an administrator of the database:\n${isMissing ? create : ''}` +
      `GRANT SELECT, INSERT, UPDATE, DELETE ON ${sharedTable} TO ${user};`,
  );
}

/** Returns true if the table exists and the database user may read it. */
async function isReadable(table: string, admin: Admin): Promise<boolean> {
  const [[answer]] = (await admin.call(`SELECT ${may('SELECT')}`, table)) as unknown as [[number | null]];
  return answer === 1;
}

const startsWithPrefix = 'left(name, length($1)) = $1';

/** Returns the names of all currently held locks with the prefix `keyPrefix`. */
export async function heldLeases(table: string, keyPrefix: string, admin: Admin): Promise<readonly string[]> {
  if (!(await isReadable(table, admin))) return [];
  const isHeld = 'owner IS NOT NULL AND ends_at > clock_timestamp()';
  return names(admin.call(`SELECT name FROM ${table} WHERE ${startsWithPrefix} AND ${isHeld}`, keyPrefix));
}

/** Removes the leases of a benchmark run: drops its private table, or deletes its rows from the shared table. */
export async function removeLeases(table: string, keyPrefix: string, admin: Admin): Promise<void> {
  if (!(await isReadable(table, admin))) return;
  if (table !== sharedTable) {
    await admin.call(`DROP TABLE ${table}`);
    return;
  }
  const rows = `FROM ${table} WHERE ${startsWithPrefix}`;
  // Looks for rows first, so that the DELETE privilege is needed only if there is something to delete.
  if ((await names(admin.call(`SELECT name ${rows} LIMIT 1`, keyPrefix))).length > 0)
    await admin.call(`DELETE ${rows}`, keyPrefix);
}

async function names(rows: Promise<unknown>): Promise<readonly string[]> {
  return (((await rows) ?? []) as readonly (readonly [string])[]).map(([name]) => name);
}
