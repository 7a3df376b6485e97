// Ten holders of ten different locks have all connections, and each needs one more.
import pg from 'pg';
const open = () => new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const db = open();
const locks = db;
async function withLock(id, job) {
  for (;;) {
    const client = await locks.connect();
    try {
      if ((await client.query('select pg_try_advisory_lock($1) as ok', [id])).rows[0].ok) {
        try {
          return await job();
        } finally {
          await client.query('select pg_advisory_unlock($1)', [id]);
        }
      }
    } finally {
      client.release();
    }
    await new Promise((go) => setTimeout(go, 25));
  }
}
export default {
  async setup({ ids }) {
    await db.query('create table groups (id integer primary key, version integer not null)');
    for (const id of ids) await db.query('insert into groups values ($1, 0)', [id]);
  },
  calls: {
    edit: ({ id }) =>
      withLock(id, async () => {
        const { rows } = await db.query('select version from groups where id = $1', [id]);
        await db.query('update groups set version = $2 where id = $1', [id, rows[0].version + 1]);
      }),
  },
};
