// Wrong: the payout is booked, even if the conditional update has changed no row.
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

export default {
  async setup({ ids }) {
    await db.query('create table wallets (id int primary key, balance int)');
    await db.query('create table bookings (wallet int, kind text, at timestamptz)');
    for (const id of ids) await db.query('insert into wallets values ($1, 100)', [id]);
  },
  calls: {
    async payOut({ id }) {
      const { rows } = await db.query('select balance from wallets where id = $1', [id]);
      if (rows[0].balance === 0) return;
      await db.query('update wallets set balance = 0 where id = $1 and balance > 0', [id]);
      await db.query('insert into bookings values ($1, $2, $3)', [id, 'payout', new Date()]);
    },
  },
};
