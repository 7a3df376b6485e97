// Wrong: the projects are counted before the insert. Two calls cannot show it, because the quota is five.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

export default {
  setup: () => pool.query('create table projects (owner integer, number integer)').then(() => {}),
  calls: {
    async create({ id }) {
      const { rows } = await pool.query('select count(*)::int from projects where owner = $1', [id]);
      if (rows[0].count >= 5) return { status: 402 };
      await pool.query('insert into projects values ($1, 0)', [id]);
      return { status: 201 };
    },
  },
};
