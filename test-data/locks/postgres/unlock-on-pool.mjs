// Wrong: a set keeps the clients of one process apart, but lock and unlock can use different connections of the pool.
import pg from 'pg';

const pool = new pg.Pool().on('error', () => {}); // reads PGHOST and the like
const taken = new Set();

export default {
  async withLock(key, ttlMs, job) {
    if (taken.has(key)) return;
    taken.add(key);
    try {
      const { rows } = await pool.query('SELECT pg_try_advisory_lock(hashtext($1)) AS ok', [key]);
      if (rows[0].ok) await job().finally(() => pool.query('SELECT pg_advisory_unlock(hashtext($1))', [key]));
    } finally {
      taken.delete(key);
    }
  },
};
