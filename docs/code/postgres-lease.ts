// A lock in a PostgreSQL table, with fencing tokens, for data that two clients must never change. Write it with `fenced`.
// It can be lost if a replica takes over that does not have all commits.
import type { PoolClient } from 'pg';
import { pool } from './pg.js';

/** Creates the table. Copy the statement into a migration. Never delete a row, because its token would begin again. */
export async function setup(): Promise<void> {
  await pool.query(`CREATE TABLE IF NOT EXISTS leases (
    name text PRIMARY KEY, owner uuid NOT NULL, fence bigint NOT NULL, ends_at timestamptz NOT NULL)`);
}

const endOfLease = "clock_timestamp() + $3 * interval '1 millisecond'";

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    const { rows } = await pool.query<{ fence: string }>(
      `INSERT INTO leases VALUES ($1, $2, 1, ${endOfLease})
       ON CONFLICT (name) DO UPDATE SET owner = $2, fence = leases.fence + 1, ends_at = ${endOfLease}
       WHERE leases.ends_at < clock_timestamp() RETURNING fence`,
      [name, owner, ttlMs],
    );
    return rows[0] === undefined ? null : { name, fence: BigInt(rows[0].fence) };
  },
  async extend(name: string, owner: string, ttlMs: number) {
    const update = `UPDATE leases SET ends_at = ${endOfLease} WHERE name = $1 AND owner = $2 AND ends_at > clock_timestamp()`;
    return (await pool.query(update, [name, owner, ttlMs])).rowCount === 1;
  },
  release: (name: string, owner: string) =>
    pool.query("UPDATE leases SET ends_at = '-infinity' WHERE name = $1 AND owner = $2", [name, owner]),
  close: () => pool.end(),
};

/** Runs `write` in a transaction, unless a newer holder has had the lock. Nobody gets the lock until the transaction ends. */
export async function fenced<T>(
  { name, fence }: { name: string; fence: bigint },
  write: (client: PoolClient) => Promise<T>,
): Promise<T> {
  const client = await pool.connect();
  const ignore = () => {};
  let isCommitted = false;
  client.on('error', ignore);
  try {
    await client.query('BEGIN');
    const { rowCount } = await client.query('SELECT FROM leases WHERE name = $1 AND fence = $2 FOR SHARE', [
      name,
      fence,
    ]);
    if (rowCount === 0) throw new Error(`another client has had the lock ${name} in the meantime`);
    const result = await write(client);
    const { command } = await client.query('COMMIT');
    if (command !== 'COMMIT') throw new Error('a statement of the transaction has failed');
    isCommitted = true;
    return result;
  } finally {
    // Closing the connection rolls the transaction back.
    client.off('error', ignore).release(!isCommitted);
  }
}
