// Correct: the row has only its start time, and counts as expired after 30 s. Its table is in tables.sql.
import { randomUUID } from 'node:crypto';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 1000 }).on('error', () => {});

export default {
  async acquire(name) {
    const owner = randomUUID();
    await pool.query("DELETE FROM job_locks WHERE name = $1 AND since < now() - interval '30 s'", [name]);
    const { rowCount } = await pool.query('INSERT INTO job_locks VALUES ($1, $2) ON CONFLICT DO NOTHING', [name, owner]);
    return rowCount === 1 && { name, owner };
  },
  release: ({ name, owner }) => pool.query('DELETE FROM job_locks WHERE name = $1 AND owner = $2', [name, owner]),
};
