// A broken lock with made-up secrets and personal data in its literals, parameters, comments, rows and errors.
// It needs a table: create table locks (name text)
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
pool.on('connect', (client) => client.on('error', () => {}));

export default {
  async acquire(name) {
    await pool.query("select set_config('app.key', $1, false) /* user1@example.com */", ['Sommer-2027!']);
    await pool.query("select $$sk_live_abcdefghijklmnop$$, 'user2@example.com', 01701234567");
    await pool.query('select $1::int', ['DE89 3704 0044 0532 0130 00']).catch(() => {});
    if ((await pool.query('select 1 from locks where name = $1', [name])).rowCount) return false;
    await pool.query('insert into locks values ($1)', [name]);
    return { name };
  },
  release: ({ name }) => pool.query('delete from locks where name = $1', [name]),
  close: () => pool.end(),
};
