import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { nowMs } from '../../base/clock.js';
import { appRunnerOf } from './app-runner.testing.js';

/** Each call takes seeded steps, and answers how far each clock was from its own. */
const app = `import Redis from 'ioredis'; import pg from 'pg';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const sleep = (ms) => new Promise((go) => setTimeout(go, ms));
export default {
  async setup() {
    await sleep(5000);
    await db.query(\`create table t (id serial, at timestamptz default current_timestamp check (at <= current_timestamp));
      insert into t default values; create view v as select current_timestamp as viewed;
      create function f() returns timestamptz language plpgsql as $$ begin /* é */ return current_timestamp(3); end $$\`);
  },
  calls: { async look() {
    const [client, gaps] = [await db.connect(), []];
    let beganMs = null;
    for (let step = 0; step < 4; step += 1) {
      if (Math.random() < 0.4) await client.query(beganMs === null ? 'begin' : 'commit').then(() => (beganMs = beganMs === null ? Date.now() : null));
      if (Math.random() < 0.5) await sleep(20_000);
      const { rows: [{ moving, first, ...fixed }] } = await client.query(\`insert into t default values
        returning clock_timestamp() as moving, (select at from t where id = 1) as first, at, now(), f(), (table v)\`);
      gaps.push(moving - Date.now(), Math.max(0, first - Date.now()), ...Object.values(fixed).map((at) => at - (beganMs ?? Date.now())));
      const [seconds, us] = await redis.time();
      gaps.push(1000 * seconds + us / 1000 - Date.now());
    }
    await client.query('commit').finally(() => client.release());
    return gaps;
  } },
};`;

describe.skipIf(!runsPostgres)('the clocks of a test case', () => {
  const appRunner = appRunnerOf(app, ['DATABASE_URL']);

  it('show the same time in the app, in Redis and in PostgreSQL, apart from the real time that passes', async () => {
    const options = fc.record({ seed: fc.nat(), shiftsSequences: fc.boolean(), aheadMs: fc.constantFrom(0, 61_000) });
    const property = fc.asyncProperty(options, fc.boolean(), fc.nat(5), async (given, isOneProcess, step) => {
      const calls = [1, 2].map((id) => ({ name: 'look', id }));
      const fromMs = nowMs();
      const { answers } = await appRunner.runTestCase(
        { calls, isOneProcess, switches: [{ caller: 0, step }], fault: null },
        given,
      );
      expect(answers.map((one) => one!.error)).toEqual([null, null]);
      const gaps = answers.flatMap((one) => one!.value as number[]).map(Math.abs);
      expect(Math.max(...gaps)).toBeLessThanOrEqual(nowMs() - fromMs + 2);
    });
    await fc.assert(property, { seed: 1, numRuns: 15 });
  });
});
