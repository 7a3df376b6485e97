// The data and the check that all four designs share. Each design sells one unit of the item with the given id.
import pg from 'pg';

export const db = new pg.Pool({ connectionString: process.env['DATABASE_URL'], max: 20 }).on('error', () => {});

const initialStock = 100_000_000;

export async function setup({ ids }: { ids: readonly number[] }) {
  await db.query('create table items (id integer primary key, stock integer not null, version integer default 0)');
  await db.query('insert into items (id, stock) select unnest($1::integer[]), $2', [ids, initialStock]);
}

// Each sale must lower the stock. A call that has thrown may have lowered it too.
export async function check({ answers }: { answers: readonly unknown[] }) {
  const sold = answers.filter((answer) => answer === 'sold').length;
  const { rows } = await db.query<{ taken: string }>('select sum($1 - stock) as taken from items', [initialStock]);
  if (Number(rows[0].taken) < sold) throw new Error(`${sold} units were sold, but the stock fell by ${rows[0].taken}`);
}
