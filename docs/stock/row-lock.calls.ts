// A row lock: FOR UPDATE makes other buyers of this item wait until the transaction ends.
import { check, db, setup, work } from './shop.js';

const ignore = () => {};

async function sell({ id }: { id: number }) {
  // Without a listener, a broken connection would end the process. The query throws the same error.
  const client = (await db.connect()).on('error', ignore);
  try {
    await client.query('begin');
    const { rows } = await client.query<{ stock: number }>('select stock from items where id = $1 for update', [id]);
    const isInStock = rows[0].stock > 0;
    if (isInStock) {
      await work();
      await client.query('update items set stock = $2 where id = $1', [id, rows[0].stock - 1]);
    }
    await client.query('commit');
    client.off('error', ignore).release();
    return isInStock ? 'sold' : 'sold out';
  } catch (error) {
    // Closing the connection rolls the transaction back.
    client.release(true);
    throw error;
  }
}

export default { setup, check, calls: { sell } };
