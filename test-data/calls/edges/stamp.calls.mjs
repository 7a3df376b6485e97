// Right: exit 0. One atomic UPDATE after a slow provider. V chooses how the time gets into the row.
import { db, sleep } from './db.mjs';
const { V } = process.env;
export default {
  async setup() {
    await db.query(`create table accounts (id int primary key, balance int, paid_at ${V === 'local' ? 'timestamp' : 'timestamptz'} ${V === 'check' ? 'check (paid_at <= current_timestamp)' : ''}, updated_at timestamptz); insert into accounts values (1, 0), (2, 0)`);
    if (V === 'trigger') await db.query('create function touch() returns trigger language plpgsql as $$ begin new.updated_at = current_timestamp; return new; end $$; create trigger touch before update on accounts for each row execute function touch()');
  },
  calls: {
    async pay({ id }) {
      await sleep(2000);
      await db.query('update accounts set balance = balance + 10, paid_at = now() where id = $1', [id]);
    },
  },
};
