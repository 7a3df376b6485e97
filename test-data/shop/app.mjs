// A correct shop. src/cli/e2e/compare-calls.postgres.test.ts changes it by pull requests.
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import pg from 'pg';

export const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const rowsOf = async (sql, ...values) => (await db.query(sql, values)).rows;

async function withLock(key, job) {
  while (!(await redis.set(key, 1, 'EX', 60, 'NX'))) await sleep(100);
  return job().finally(() => redis.del(key));
}

export async function pay(id, charge) {
  await rowsOf('update accounts set visits = visits + 1 where id = $1', id);
  await withLock(`account:${id}`, async () => {
    const [{ balance }] = await rowsOf('select balance from accounts where id = $1', id);
    const items = await rowsOf('select * from items');
    await rowsOf('update accounts set balance = $2 where id = $1', id, balance - items.length);
  });
  await charge();
}
