// A conditional update: one statement checks and changes the row, so nothing can come in between.
import { check, db, setup, work } from './shop.js';

const takeOne = 'update items set stock = stock - 1 where id = $1 and stock > 0';
const ignore = () => {};

// If the work does not depend on the row, it can come first. The row is then locked for only one statement.
async function sellAfterWork({ id }: { id: number }) {
  await work();
  const { rowCount } = await db.query(takeOne, [id]);
  return rowCount === 1 ? 'sold' : 'sold out';
}

// If a failure of the work must undo the sale, both share a transaction. The row then stays locked during the work.
async function sellInTransaction({ id }: { id: number }) {
  const client = (await db.connect()).on('error', ignore);
  try {
    await client.query('begin');
    const { rowCount } = await client.query(takeOne, [id]);
    if (rowCount === 1) await work();
    await client.query('commit');
    client.off('error', ignore).release();
    return rowCount === 1 ? 'sold' : 'sold out';
  } catch (error) {
    // Closing the connection rolls the transaction back.
    client.release(true);
    throw error;
  }
}

const sell = process.env['WORK_IN_TRANSACTION'] === 'true' ? sellInTransaction : sellAfterWork;

export default { setup, check, calls: { sell } };
