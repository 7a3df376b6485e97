// Right: the locks are always taken in the same order.
import Redis from 'ioredis';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});

async function withLock(name, work) {
  const token = crypto.randomUUID();
  for (let left = 20; !(await redis.set(name, token, 'PX', 30_000, 'NX')); left--) {
    if (left === 0) throw new Error(`${name} is busy`);
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  try {
    return await work();
  } finally {
    await redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, name, token);
  }
}

function transfer(from, to) {
  const [first, second] = [from, to].sort();
  return withLock(`account:${first}`, () =>
    withLock(`account:${second}`, async () => {
      await pool.query('update accounts set balance = balance - 10 where id = $1', [from]);
      await pool.query('update accounts set balance = balance + 10 where id = $1', [to]);
    }),
  );
}

export default {
  async setup({ ids }) {
    await pool.query('create table accounts (id integer primary key, balance integer)');
    await pool.query('insert into accounts select unnest($1::int[]), 100', [ids]);
  },
  calls: { transfer: ({ id }) => transfer(id, 3 - id) },
};
