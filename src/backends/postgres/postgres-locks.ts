/**
 * Finds locks in PostgreSQL. The server identifies an advisory lock only by a number. To find the locks of a benchmark
 * run, lockbench gives all connections of the run the same application name.
 */
import type { Admin } from '../../servers/admin-commands.js';

const heldLocks = `SELECT DISTINCT activity.pid, ((classid::bigint << 32) | objid::bigint)::text
  FROM pg_locks JOIN pg_stat_activity AS activity USING (pid)
  WHERE locktype = 'advisory' AND granted AND left(application_name, length($1)) = $1 AND pid <> pg_backend_pid()`;

export async function heldBy(
  keyPrefix: string,
  admin: Admin,
): Promise<readonly (readonly [pid: number, lock: string])[]> {
  return (await admin.call(heldLocks, keyPrefix)) as unknown as readonly (readonly [number, string])[];
}

/** SQL query for the process IDs of the sessions that hold the advisory lock with the name $1. */
export const sessionsOfLock = `SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted
  AND ((classid::bigint << 32) | objid::bigint) = hashtextextended($1, 0)`;
