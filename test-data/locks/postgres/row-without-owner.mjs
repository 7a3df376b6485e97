// Wrong: a late release deletes the row of the next holder. Its table is in tables.sql.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 1000 }).on('error', () => {});
const take = `INSERT INTO job_locks (name) VALUES ($1) ON CONFLICT (name) DO UPDATE SET since = now()
  WHERE job_locks.since < now() - $2 * interval '1 ms'`;

export default {
  acquire: async (name, ttlMs) => (await pool.query(take, [name, ttlMs])).rowCount === 1 && name,
  release: (name) => pool.query('DELETE FROM job_locks WHERE name = $1', [name]),
};
