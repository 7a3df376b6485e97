// Wrong: the row has an end time that nobody reads, so the lock of a dead client stays for ever.
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query('create table if not exists claims (name text primary key, holder uuid, ends timestamptz)').catch(() => {});
export default {
  async acquire(name, ttlMs) {
    const sql =
      "insert into claims values ($1, gen_random_uuid(), now() + $2 * interval '1 ms') on conflict do nothing returning *";
    return (await pool.query(sql, [name, ttlMs])).rows[0];
  },
  release: ({ name, holder }) => pool.query('delete from claims where name = $1 and holder = $2', [name, holder]),
};
