// A Redis lock around a read and a write. `lockbench init lock.ts --like single` generates this withLock.
import { withLock } from '../code/with-lock.js';
import { check, db, setup, work } from './shop.js';

const ttlMs = 10_000;
const waitMs = 60_000;

async function sellUnderLock(id: number, signal: AbortSignal) {
  const { rows } = await db.query<{ stock: number }>('select stock from items where id = $1', [id]);
  if (rows[0].stock < 1) return 'sold out';
  await work();
  signal.throwIfAborted();
  await db.query('update items set stock = $2 where id = $1', [id, rows[0].stock - 1]);
  return 'sold';
}

function sell({ id }: { id: number }) {
  return withLock(`item:${id}`, ttlMs, ({ signal }) => sellUnderLock(id, signal), waitMs);
}

export default { setup, check, calls: { sell } };
