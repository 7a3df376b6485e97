// Right: the job is queued after the commit.
import { Queue, Worker } from 'bullmq';
import { effect } from 'lockbench';
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const connection = { url: process.env.REDIS_URL };
const mails = new Queue('mails', { connection }).on('error', () => {});
new Worker('mails', async ({ data }) => {
  if ((await db.query('select 1 from users where id = $1', [data.id])).rowCount > 0) await effect(`welcome ${data.id}`);
}, { connection, concurrency: 5 }).on('error', () => {});

async function signUp({ id }) {
  const client = await db.connect();
  try {
    await client.query('begin');
    await client.query('insert into users values ($1)', [id]);
    await client.query('commit');
    await mails.add('welcome', { id });
  } finally {
    client.release(true);
  }
}

export default { setup: async () => void (await db.query('create table users (id int)')), calls: { signUp } };
