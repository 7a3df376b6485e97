// Wrong: a mutex in memory protects the seats, but the app runs in two processes.
import Redis from 'ioredis';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});

let queue = Promise.resolve();
const exclusively = (work) => (queue = queue.then(work, work));

export default {
  async setup({ ids }) {
    await pool.query('create table shows (id integer primary key, free integer, reports integer default 0)');
    await pool.query('insert into shows select unnest($1::int[]), 1', [ids]);
  },
  calls: {
    book: ({ id, caller, effect }) =>
      exclusively(async () => {
        const { rowCount } = await pool.query('select from shows where id = $1 and free > 0', [id]);
        if (rowCount === 0) throw new Error('sold out');
        await pool.query('update shows set free = free - 1 where id = $1', [id]);
        await effect(`ticket ${crypto.randomUUID()} for guest ${caller}`);
      }),
    async report({ id }) {
      if (!(await redis.set(`report:${id}`, 1, 'EX', 60, 'NX'))) return;
      await pool.query('update shows set reports = reports + 1 where id = $1', [id]);
      await redis.del(`report:${id}`);
    },
  },
};
