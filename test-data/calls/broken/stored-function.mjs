// Wrong: without a transaction, the lock ends with its own statement. A function in the database does the write.
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

export default {
  async setup({ ids }) {
    await db.query('create table counters (id int primary key, runs int)');
    await db.query("create function store(int, int) returns void language sql as 'update counters set runs = $2 where id = $1'");
    for (const id of ids) await db.query('insert into counters values ($1, 0)', [id]);
  },
  calls: {
    async tick({ id }) {
      const client = await db.connect();
      try {
        const lock = await client.query('select pg_try_advisory_xact_lock($1) as taken', [id]);
        if (lock.rows[0].taken) {
          const { rows } = await client.query('select runs from counters where id = $1', [id]);
          await client.query('select store($1, $2)', [id, rows[0].runs + 1]);
        }
      } finally {
        client.release();
      }
    },
  },
};
