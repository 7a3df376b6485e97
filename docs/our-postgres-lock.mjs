// Run it with: lockbench --strategy ./our-postgres-lock.mjs
import { randomUUID } from 'node:crypto';
import pg from 'pg';

// lockbench calls this function once, before the clients start.
export async function setup({ urls }) {
  const pool = new pg.Pool({ connectionString: urls[0] });
  await pool.query('CREATE TABLE IF NOT EXISTS locks (name text PRIMARY KEY, owner uuid, ends_at timestamptz)');
  await pool.end();
}

// lockbench calls this function in every worker, and uses the returned lock for many clients at once.
export default ({ urls }) => {
  // Without the timeouts, a call hangs if PostgreSQL is unresponsive.
  const pool = new pg.Pool({ connectionString: urls[0], query_timeout: 1000, connectionTimeoutMillis: 1000 });
  // Without a listener, a broken connection crashes the process.
  pool.on('error', () => {});
  return {
    // Return a handle for release(), or null if another client holds the lock. lockbench then retries.
    async acquire(key, ttlMs) {
      const owner = randomUUID();
      const { rowCount } = await pool.query(
        `INSERT INTO locks VALUES ($1, $2, now() + $3 * interval '1 millisecond')
         ON CONFLICT (name) DO UPDATE SET owner = $2, ends_at = excluded.ends_at WHERE locks.ends_at < now()`,
        [key, owner, ttlMs],
      );
      return rowCount === 1 ? { key, owner } : null;
    },
    // Delete the row only if it is still yours.
    release: ({ key, owner }) => pool.query('DELETE FROM locks WHERE name = $1 AND owner = $2', [key, owner]),
    close: () => pool.end(),
  };
};
