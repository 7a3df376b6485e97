// A load test in which one statement takes most of the time. All statements pass through one helper and a small pool.
import pg from 'pg';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 1 }).on('error', () => {});
const query = async (sql) => await db.query(sql);

export default {
  setup: async () => void (await query('create table jobs (id int); insert into jobs values (1)')),
  calls: {
    async work({ id }) {
      await query('select * from jobs for update skip locked');
      await query(`select pg_sleep(0.05), 'private-${id}'`);
    },
  },
};
