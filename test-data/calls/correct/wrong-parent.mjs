// Right: the line gets the id that the INSERT has returned.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

export default {
  async setup() {
    await pool.query('create table invoices (id serial primary key, customer integer, created timestamptz default now())');
    await pool.query('create table lines (id serial primary key, invoice_id integer references invoices, text text)');
  },
  calls: {
    async bill({ id }) {
      const { rows: [invoice] } = await pool.query('insert into invoices (customer) values ($1) returning id', [id]);
      await pool.query('insert into lines (invoice_id, text) values ($1, $2)', [invoice.id, `fee of customer ${id}`]);
      return { invoice: invoice.id };
    },
  },
};
