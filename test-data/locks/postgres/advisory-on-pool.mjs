// Wrong: an advisory lock through a pool: clients of one process share a session, and PostgreSQL lets a session take its lock again.
import pg from 'pg';

export default () => {
  const pool = new pg.Pool({ connectionString: process.env.PG_URL });
  return {
    acquire: async (key) => (await pool.query('SELECT pg_try_advisory_lock(hashtext($1)) AS ok', [key])).rows[0].ok && { key },
    release: ({ key }) => pool.query('SELECT pg_advisory_unlock(hashtext($1))', [key]),
    close: () => pool.end(),
  };
};
