// The data and the check that all four designs share. Each design sells one unit of the item with the given id.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

export const db = new pg.Pool({ connectionString: process.env['DATABASE_URL'], max: 20 }).on('error', () => {});

const workMs = Number(process.env['WORK_MS'] ?? 0);
if (!(workMs >= 0)) throw new Error('WORK_MS must be a number of milliseconds, such as 20');

// The application's own work in each sale, such as a call to a pricing service. Set it with --env WORK_MS=20.
export async function work() {
  if (workMs > 0) await sleep(workMs);
}

export async function setup({ ids, isLoadTest }: { ids: readonly number[]; isLoadTest: boolean }) {
  // In the search for race conditions, two buyers compete for the last unit. The load test must never sell out.
  const stock = isLoadTest ? 100_000_000 : 1;
  await db.query('create table items (id integer primary key, stock integer not null, version integer default 0)');
  await db.query('insert into items (id, stock) select unnest($1::integer[]), $2', [ids, stock]);
  return { stock };
}

// Each sale must lower the stock, but never below 0. A call that has thrown may have lowered it too.
export async function check({ answers, given }: { answers: readonly unknown[]; given: { stock: number } }) {
  const sold = answers.filter((answer) => answer === 'sold').length;
  const { rows } = await db.query<{ taken: string; lowest: number }>(
    'select sum($1 - stock) as taken, min(stock) as lowest from items',
    [given.stock],
  );
  const { taken, lowest } = rows[0];
  if (lowest < 0) throw new Error(`an item was oversold: its stock is ${lowest}`);
  if (Number(taken) < sold) throw new Error(`${sold} units were sold, but the stock fell by ${taken}`);
}
