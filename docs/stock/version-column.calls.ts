// Optimistic locking: the write succeeds only if nobody has changed the row since the read.
import { setTimeout as sleep } from 'node:timers/promises';
import { check, db, setup, work } from './shop.js';

type Item = { stock: number; version: number };

async function sell({ id }: { id: number }) {
  for (;;) {
    const { rows } = await db.query<Item>('select stock, version from items where id = $1', [id]);
    const { stock, version } = rows[0];
    if (stock < 1) return 'sold out';
    await work();
    const { rowCount } = await db.query(
      'update items set stock = $2, version = version + 1 where id = $1 and version = $3',
      [id, stock - 1, version],
    );
    if (rowCount === 1) return 'sold';
    // A random delay keeps the losers from colliding again.
    await sleep(Math.random() * 10);
  }
}

export default { setup, check, calls: { sell } };
