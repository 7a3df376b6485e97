// Wrong: the cron jobs of two processes read the same row of the outbox, and both send its mail.
import { CronJob } from 'cron';
import { effect } from 'lockbench';
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
async function send() {
  for (const { id } of (await db.query('select id from outbox where due <= now()')).rows) {
    await effect('mail');
    await db.query('delete from outbox where id = $1', [id]);
  }
}
new CronJob('0 3 * * *', send).start();

export default {
  setup: async () => void (await db.query('create table outbox (id serial primary key, due timestamptz default current_timestamp)')),
  calls: { order: async () => void (await db.query('insert into outbox default values')) },
};
