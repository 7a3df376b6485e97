// Right: a poller sends only the rows that it has deleted. A timer runs it, and so does a marked handler.
import { effect } from 'lockbench';
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
async function send() {
  for (const _ of (await db.query('delete from outbox where due <= now() returning id')).rows) await effect('mail');
}
setInterval(send, 5000);

export default {
  setup: async () => void (await db.query('create table outbox (id serial primary key, due timestamptz default current_timestamp)')),
  calls: { order: async () => void (await db.query('insert into outbox default values')) },
  jobs: { send },
};
