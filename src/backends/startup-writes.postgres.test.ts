/** Startup code on a PostgreSQL that stands for the user's own, and has a table with real rows. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postgres, runsPostgres, skipped } from './postgres/postgres.testing.js';
import { loadOn } from './startup-writes.testing.js';
import { closeConnection, openConnection } from './postgres/postgres-connection.js';
import type { PrivateServers } from '../servers/private.testing.js';
import type { ServerSettings } from '../servers/backend-servers.js';
import { inspectPostgres } from './postgres/postgres-external.js';

describe.skipIf(!runsPostgres)(`startup code with --postgres${skipped}`, () => {
  let own: PrivateServers;
  const ask = async (text: string): Promise<unknown> => {
    const client = await openConnection(own.servers.endpoints[0], 10_000, 'test');
    return (await client.query({ text, rowMode: 'array' }).finally(() => closeConnection(client))).rows;
  };
  const load = async (code: string): Promise<unknown> => {
    const pool = "import pg from 'pg'; const pool = new pg.Pool({ connectionString: url });";
    return (await loadOn('postgres', own.servers.endpoints[0], pool + code)).said;
  };

  beforeAll(async () => {
    own = await postgres();
    await ask("CREATE TABLE users AS SELECT 'Ann' AS name, '555' AS phone");
  });
  afterAll(() => own.close());

  it('may create its tables at each start, read, and acquire advisory locks', async () => {
    const code = `await pool.query('CREATE TABLE IF NOT EXISTS locks (name text); CREATE INDEX IF NOT EXISTS i ON locks (name)');
      await pool.query('BEGIN; SELECT pg_advisory_xact_lock(1), version(); TABLE pg_locks; TABLE information_schema.columns; ROLLBACK');
      say((await pool.query({ name: 'a', text: 'SELECT phone FROM users WHERE name = $1', values: ['Ann'] })).rows);`;
    for (const start of ['first', 'second']) expect(await load(code), start).toEqual([[{ phone: '555' }], 'ended']);
  });

  it('may empty a table of the run in its first call, but no older one', async () => {
    const endpoint = await inspectPostgres(own.servers.endpoints[0], {} as ServerSettings);
    await ask('CREATE TABLE newer (name text)');
    const app = `import pg from 'pg'; const pool = new pg.Pool({ connectionString: url });
      export async function call() { say((await pool.query('TRUNCATE newer')).command); await pool.query('DELETE FROM users'); }`;
    const { said } = await loadOn('postgres', endpoint, app, 'await callAsLock(app.call)', { isAfterFirstCall: false });
    expect(said).toEqual(['TRUNCATE', expect.stringContaining('`DELETE FROM users` would empty or drop users')]);
    expect(await ask('TABLE users')).toEqual([['Ann', '555']]);
  });

  it('gives its tests a quarter of the connections that the role has left', async () => {
    await ask('CREATE ROLE limited LOGIN CONNECTION LIMIT 41');
    const endpoint = { ...own.servers.endpoints[0], username: 'limited' };
    await ask(`ALTER ROLE limited PASSWORD '${endpoint.password ?? ''}'`);
    expect((await inspectPostgres(endpoint, {} as ServerSettings)).testConnections).toBe(10);
  });

  it('may not drop a column', async () => {
    const said = await load("await pool.query('ALTER TABLE IF EXISTS users DROP COLUMN IF EXISTS phone');");
    expect(said).toEqual([expect.stringMatching(/^app\.mjs:3: `ALTER TABLE .* could change or drop public\.users/)]);
    expect(await ask('TABLE users')).toEqual([['Ann', '555']]);
  });
});
