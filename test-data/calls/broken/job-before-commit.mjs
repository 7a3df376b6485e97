// Wrong: the job is queued before the commit, so a quick worker finds no user and sends no mail.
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
    await mails.add('welcome', { id });
    await client.query('commit');
  } finally {
    client.release(true);
  }
}

export default { setup: async () => void (await db.query('create table users (id int)')), calls: { signUp } };
