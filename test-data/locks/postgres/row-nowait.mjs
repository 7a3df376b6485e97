// Correct: a row lock (PostgreSQL on DATABASE_URL) lasts as long as the job. NOWAIT reports a busy key as an error.
import pg from 'pg';

export async function setup({ urls }) {
  const pool = new pg.Pool({ connectionString: urls[0] });
  await pool.query('create table if not exists lock_rows (name text primary key)');
  await pool.end();
}

export default () => {
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 10 }).on('error', () => {});
  return {
    async withLock(key, ttlMs, job) {
      await pool.query('insert into lock_rows values ($1) on conflict do nothing', [key]);
      const client = await pool.connect();
      try {
        await client.query('begin');
        await client.query('select from lock_rows where name = $1 for update nowait', [key]);
        await job();
      } finally {
        await client.query('rollback').finally(() => client.release());
      }
    },
    close: () => pool.end(),
  };
};
