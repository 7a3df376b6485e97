import { afterAll, expect, it } from 'vitest';
import type { RunResult } from '../../../contract/index.js';
import type { RawOptions } from '../../../plan/options.js';
import { lockFiles } from '../../run/lock-files.testing.js';

const { file, measure, remove } = lockFiles();
afterAll(remove);

async function rowsOf(name: string, source: string, options: RawOptions): Promise<readonly unknown[]> {
  const { runs } = await measure({ strategy: file(name, source), env: 'DATABASE_URL', keys: '1', ...options });
  const [{ request }]: readonly RunResult[] = runs;
  return request!.lines.filter(({ text }) => !text.includes('gap')).map(({ place, text }) => [place, text]);
}

it('shows the statement for which a holder waits at its own pool', async () => {
  const source = `import pg from 'pg';
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 2 }).on('error', () => {});
    export async function withLock(name, ttlMs, job) {
      const client = await pool.connect();
      await client.query('begin');
      await client.query('select pg_advisory_xact_lock(hashtext($1))', [name]);
      await pool.query('select length($1)', ['ann@example.com']);
      await job();
      await client.query('commit');
      client.release();
    }`;
  expect(await rowsOf('pool.mjs', source, { contenders: '4' })).toEqual([
    ['pool.mjs:4', 'waits for a connection of the pool'],
    ['pool.mjs:5', 'begin → OK'],
    ['pool.mjs:6', 'select pg_advisory_xact_lock(hashtext($1)) with KEY → OK'],
    ['pool.mjs:7', 'select length($1) with <1>, through the pool → never sent'],
    [null, 'acquire has not returned'],
  ]);
}, 60_000);

it('follows the queries of postgres.js', async () => {
  const source = `import postgres from 'postgres';
    const sql = postgres(process.env.DATABASE_URL, { max: 1 });
    export async function acquire(name) {
      await new Promise((done) => setTimeout(done, 150));
      const [{ won }] = await sql\`select pg_try_advisory_lock(hashtext(\${name})) as won\`;
      return won && { name };
    }
    export const release = ({ name }) => sql\`select pg_advisory_unlock(hashtext(\${name}))\`;
    export const close = () => sql.end();`;
  expect((await rowsOf('tagged.mjs', source, { contenders: '1' })).slice(0, 2)).toEqual([
    ['tagged.mjs:4', 'sleeps'],
    ['tagged.mjs:5', 'select pg_try_advisory_lock(hashtext($1)) as won with KEY → t'],
  ]);
}, 60_000);
