// Wrong: each waiter for a row lock keeps a connection of the pool, and the holder needs a second one.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

async function rename(id, name) {
  const client = await pool.connect();
  const ignore = () => {};
  client.on('error', ignore);
  try {
    await client.query('begin');
    await client.query('select from teams where id = $1 for update', [id]);
    await pool.query('insert into history values ($1, $2)', [id, name]);
    await client.query('update teams set name = $2 where id = $1', [id, name]);
    await client.query('commit');
  } finally {
    client.off('error', ignore);
    client.release();
  }
}

export default {
  async setup({ ids }) {
    await pool.query('create table teams (id integer primary key, name text); create table history (team integer, name text)');
    await pool.query('insert into teams select unnest($1::int[])', [ids]);
  },
  calls: { rename: ({ id, caller }) => rename(id, `name ${caller}`) },
};
