// A lease in a row, over one connection that is never replaced.
import { randomUUID } from 'node:crypto';
import pg from 'pg';
const db = new pg.Client({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
await db.connect();
export const setup = () =>
  db.query('create table if not exists leases (name text primary key, owner text, until timestamptz)');
export default {
  async withLock(key, ttlMs, job) {
    const owner = randomUUID();
    const { rowCount } = await db.query(
      `insert into leases values ($1, $2, now() + $3 * interval '1 ms')
       on conflict (name) do update set owner = $2, until = excluded.until where leases.until < now()`,
      [key, owner, ttlMs],
    );
    if (!rowCount) throw new Error('busy');
    try {
      return await job();
    } finally {
      await db.query('delete from leases where name = $1 and owner = $2', [key, owner]);
    }
  },
};
