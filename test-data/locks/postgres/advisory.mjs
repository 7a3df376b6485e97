// Correct: an advisory lock on a connection of its own.
import pg from 'pg';

export default ({ urls }) => ({
  async withLock(key, ttlMs, job) {
    const client = new pg.Client(urls[0]);
    await client.connect();
    try {
      await client.query('SELECT pg_advisory_lock(hashtext($1))', [key]);
      return await job();
    } finally {
      await client.end();
    }
  },
});
