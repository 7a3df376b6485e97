// Right: both handlers use one name for the lock.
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

async function close(id, state, effect) {
  const { rows: [order] } = await pool.query('select state from orders where id = $1', [id]);
  if (order.state !== 'paid') return { ok: false };
  await effect();
  await pool.query('update orders set state = $2, closed_at = now() where id = $1', [id, state]);
  return { ok: true };
}

export default {
  async setup({ ids }) {
    await pool.query('create table orders (id integer primary key, state text, closed_at timestamptz)');
    await pool.query("insert into orders select unnest($1::int[]), 'paid'", [ids]);
  },
  calls: {
    ship: ({ id, effect }) => withLock(`order:${id}`, () => close(id, 'shipped', () => effect('send the parcel'))),
    refund: ({ id, effect }) => withLock(`order:${id}`, () => close(id, 'refunded', () => effect('pay back'))),
  },
};
