import pg from 'pg';

// Without the timeouts, a call never ends if PostgreSQL does not answer.
export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  query_timeout: 1_000,
  connectionTimeoutMillis: 1_000,
});
// Without a listener, a broken connection ends the program.
pool.on('error', () => {});
