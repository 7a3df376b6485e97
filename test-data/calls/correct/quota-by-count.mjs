// Right: a unique number for each project keeps the quota.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

export default {
  setup: () => pool.query('create table projects (owner integer, number integer, unique (owner, number))').then(() => {}),
  calls: {
    async create({ id }) {
      const { rows } = await pool.query('select count(*)::int from projects where owner = $1', [id]);
      if (rows[0].count >= 5) return { status: 402 };
      const { rowCount } = await pool.query('insert into projects values ($1, $2) on conflict do nothing', [id, rows[0].count]);
      return { status: rowCount === 1 ? 201 : 409 };
    },
  },
};
