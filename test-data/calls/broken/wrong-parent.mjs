// Wrong: a new line is attached to the newest invoice, which may be that of another call. All ids come from sequences.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

export default {
  async setup() {
    await pool.query('create table invoices (id serial primary key, customer integer, created timestamptz default now())');
    await pool.query('create table lines (id serial primary key, invoice_id integer references invoices, text text)');
  },
  calls: {
    async bill({ id }) {
      await pool.query('insert into invoices (customer) values ($1)', [id]);
      const { rows: [invoice] } = await pool.query('select max(id) as id from invoices');
      await pool.query('insert into lines (invoice_id, text) values ($1, $2)', [invoice.id, `fee of customer ${id}`]);
      return { invoice: invoice.id };
    },
  },
};
