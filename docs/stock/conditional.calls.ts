// A conditional update: one statement checks and changes the row, so nothing can come in between.
import { check, db, setup } from './shop.js';

async function sell({ id }: { id: number }) {
  const { rowCount } = await db.query('update items set stock = stock - 1 where id = $1 and stock > 0', [id]);
  return rowCount === 1 ? 'sold' : 'sold out';
}

export default { setup, check, calls: { sell } };
