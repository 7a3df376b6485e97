// Correct: a session whose lock or unlock has failed is closed, and does not return to the pool.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 20, idleTimeoutMillis: 0 });
pool.on('error', () => {});
const ignore = () => {};

export async function withLock(name, ttlMs, job) {
  const session = await pool.connect();
  session.on('error', ignore);
  let isClean = false;
  try {
    await session.query('select pg_advisory_lock(hashtext($1))', [name]);
    try {
      return await job();
    } finally {
      await session.query('select pg_advisory_unlock(hashtext($1))', [name]);
      isClean = true;
    }
  } finally {
    if (isClean) session.off('error', ignore);
    session.release(!isClean);
  }
}
