// An app that measures its own times, so that a test can compare them with the report of a load test.
// APP chooses its problem, and the calls add their true times to the file TIMES.
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import pg from 'pg';

const { APP = 'plain', TIMES } = process.env;
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: APP === 'small-pool' ? 1 : 10 }).on('error', () => {});
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const unlock = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
let jobs = 0;

async function timed(times, part, work) {
  const from = performance.now();
  const result = await work();
  times[part] = performance.now() - from;
  return result;
}

export default {
  async setup({ ids }) {
    await pool.query('create table orders (id integer primary key, paid integer not null)');
    await pool.query('insert into orders select unnest($1::int[]), 0', [ids]);
  },
  calls: {
    async pay({ id, effect }) {
      const [times, token] = [{}, crypto.randomUUID()];
      const client = await timed(times, 'poolWait', () => pool.connect());
      await timed(times, 'database', () => client.query('select pg_sleep(0.01)').finally(() => client.release()));
      await timed(times, 'lockWait', async () => {
        while (!(await redis.set(`order:${id}`, token, 'PX', 500, 'NX'))) await sleep(5);
      });
      await timed(times, 'holding', async () => {
        await sleep(APP === 'long-job' && (jobs += 1) === 40 ? 800 : 20);
        await effect('charge the card');
        await redis.eval(unlock, 1, `order:${id}`, token);
      });
      await timed(times, 'rest', () => sleep(5));
      if (TIMES) appendFileSync(TIMES, `${JSON.stringify(times)}\n`);
    },
  },
  check({ effects, answers }) {
    if (effects.length !== answers.length + Number(APP === 'wrong')) throw new Error('a card was not charged');
  },
};
