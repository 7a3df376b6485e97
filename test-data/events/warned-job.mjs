// The signal of the job is aborted when the session ends.
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
export default {
  async withLock(key, ttlMs, job) {
    const client = await pool.connect();
    const lost = new AbortController();
    const onError = (error) => lost.abort(error);
    client.on('error', onError);
    let clean = false;
    try {
      const { rows } = await client.query('select pg_try_advisory_lock(hashtextextended($1, 0)) as ok', [key]);
      if (!rows[0].ok) {
        clean = true;
        throw new Error('busy');
      }
      try {
        return await job(lost.signal);
      } finally {
        await client.query('select pg_advisory_unlock(hashtextextended($1, 0))', [key]);
        clean = true;
      }
    } finally {
      if (clean) client.off('error', onError);
      client.release(!clean);
    }
  },
};
