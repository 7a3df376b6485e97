import { execFileSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { PrivateServers } from '../../servers/private.testing.js';
import { runsPgbouncer, startPgbouncer } from './pgbouncer.testing.js';
import { findPostgres } from './postgres-binary.js';
import { closeConnection, openConnection } from './postgres-connection.js';
import { runSqlFile, skippedText } from './postgres-tables.js';
import { postgres, runsPostgres, skipped } from './postgres.testing.js';

const schema = fileURLToPath(new URL('../../../../test-data/app-schema.sql', import.meta.url));
const pgDump = join(dirname(findPostgres()?.postgres ?? '/'), 'pg_dump');
const startOfDump = "SELECT pg_catalog.set_config('search_path', '', false);\n";
const one = "RETURNS int LANGUAGE sql AS 'SELECT 1'";
const richSchema = `
  CREATE FUNCTION pick(int) ${one}; CREATE FUNCTION pick(text[], varchar DEFAULT '') ${one};
  CREATE FUNCTION pick(VARIADIC numeric[]) ${one}; CREATE FUNCTION log() ${one};
  ALTER FUNCTION pick(int) SET search_path = public;
  CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
  CREATE OPERATOR <+> (leftarg = int, rightarg = int, function = int4pl);
  CREATE TEXT SEARCH DICTIONARY words (template = simple);
  CREATE TEXT SEARCH CONFIGURATION english (COPY = pg_catalog.english);
  ALTER TEXT SEARCH CONFIGURATION public.english ALTER MAPPING FOR word WITH words;
  CREATE TABLE date (id serial, name text, lower int DEFAULT pick(1)); INSERT INTO date (name) VALUES ('a')`;

describe.skipIf(!runsPostgres)(`an SQL file${skipped}`, () => {
  const folder = newTempFolder('sql-test-');
  const file = join(folder, 'a.sql');
  let own: PrivateServers;
  const on = (database: string): NodeEndpoint => ({ ...own.servers.endpoints[0]!, database });
  const ask = async (text: string, endpoint = on('target')): Promise<unknown> => {
    const client = await openConnection(endpoint, 10_000, 'test');
    return (await client.query({ text, rowMode: 'array' }).finally(() => closeConnection(client))).rows;
  };
  /** Returns the messages about skipped statements, without the name of the file. */
  const run = async (
    content: string | Buffer,
    endpoint = on('target'),
    isExternal = false,
  ): Promise<readonly string[]> => {
    writeFileSync(file, content);
    return skippedText('a.sql', await runSqlFile(endpoint, file, isExternal)).map((text) => text.replace('a.sql:', ''));
  };

  beforeAll(async () => void (own = await postgres()));
  afterAll(() => own.close().finally(() => rmSync(folder, { recursive: true })));
  beforeEach(async () => {
    for (const text of ['DROP DATABASE IF EXISTS target WITH (FORCE)', 'CREATE DATABASE target'])
      await ask(text, on('postgres'));
  });

  describe.skipIf(!existsSync(pgDump))('from pg_dump', () => {
    const dump = (database: string, ...options: string[]): Buffer => {
      const { host, port, username = 'postgres', password = '' } = on(database);
      const words = ['-h', host, '-p', String(port), '-U', username, ...options, database];
      return execFileSync(pgDump, words, { env: { PGPASSWORD: password } });
    };
    const contentOf = (database: string, ...options: string[]): string =>
      String(dump(database, '--no-owner', '--no-privileges', ...options)).replaceAll(/^\\(un)?restrict \w+$/gm, '');
    const forms = [
      '--schema-only',
      '--inserts',
      '--column-inserts',
      '--clean',
      '--create --clean --if-exists',
      '--use-set-session-authorization --quote-all-identifiers --disable-dollar-quoting',
      '--encoding WIN1252',
    ];
    const dumps = new Map<string, Buffer>();

    beforeAll(async () => {
      await ask('CREATE DATABASE app', on('postgres'));
      expect(await runSqlFile(on('app'), schema)).toEqual([]);
      await ask('CREATE ROLE gone; ALTER TABLE job_locks OWNER TO gone; GRANT ALL ON log TO gone', on('app'));
      for (const form of forms) dumps.set(form, dump('app', ...form.split(' ')));
      await ask('REASSIGN OWNED BY gone TO current_user; DROP OWNED BY gone; DROP ROLE gone', on('app'));
    });

    it.each(forms)('%s makes the same database, and changes nothing the second time', async (form) => {
      const options = form === '--schema-only' ? [form] : [];
      expect(await run(dumps.get(form)!)).toContainEqual(expect.stringContaining('role "gone" does not exist'));
      expect(contentOf('target', ...options)).toBe(contentOf('app', ...options));
      await ask(`INSERT INTO job_locks VALUES ('a', 'b', now()); INSERT INTO "My App"."Job;s" DEFAULT VALUES`);
      const inUse = contentOf('target');
      expect(await run(dumps.get(form)!)).toContainEqual(expect.stringContaining('existing objects'));
      expect(contentOf('target')).toBe(inUse);
    });

    it.each(forms)('%s also loads twice on a server of the user', async (form) => {
      const options = form === '--schema-only' ? [form] : [];
      await run(dumps.get(form)!, on('target'), true);
      expect(contentOf('target', ...options)).toBe(contentOf('app', ...options));
      await ask(`INSERT INTO job_locks VALUES ('a', 'b', now()); INSERT INTO "My App"."Job;s" DEFAULT VALUES`);
      const inUse = contentOf('target');
      // With another host name, the file does not count as one that this process has already loaded.
      await run(dumps.get(form)!, { ...on('target'), host: 'localhost' }, true);
      expect(contentOf('target')).toBe(inUse);
    });

    it('loads twice on a server of the user with overloads, text search and a volatile default', async () => {
      await ask('CREATE DATABASE rich', on('postgres'));
      await ask(richSchema, on('rich'));
      // With another host name, the file does not count as one that this process has already loaded.
      for (const host of ['127.0.0.1', 'localhost']) {
        await run(dump('rich', '--column-inserts'), { ...on('target'), host }, true);
        expect(contentOf('target')).toBe(contentOf('rich'));
      }
    });

    it('can be saved by PowerShell, with UTF-16 and CRLF', async () => {
      const text = String(dump('app', '--encoding', 'UTF8')).replace("'UTF8'", "'WIN1252'");
      await run(Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'));
      expect(contentOf('target')).toBe(contentOf('app'));
    });

    it('must be plain SQL', async () => {
      for (const format of ['custom', 'tar'])
        await expect(run(dump('app', '--format', format))).rejects.toThrow(`${format} format. Convert it to SQL`);
      await expect(run(gzipSync(dump('app')))).rejects.toThrow('it is compressed');
      await expect(runSqlFile(on('target'), folder)).rejects.toThrow('directory format');
    });
  });

  it('can have statements that need a commit, as in psql', async () => {
    await run(`create type mood as enum ('a'); alter type mood add value 'b'; create table t (m mood default 'b');
    create index concurrently quick on t (m); vacuum t;`);
    await expect(ask('create index quick on t (m)')).rejects.toThrow('already exists');
  });

  it('can come from a newer server, and names everything that is skipped', async () => {
    const lines = [
      '\\restrict abc',
      'SET later_timeout = 0;',
      'CREATE SCHEMA public;',
      "COMMENT ON SCHEMA public IS 'other';",
      'CREATE EXTENSION later;',
      'CREATE TABLE public.locks ();',
      'GRANT LATER ON public.locks TO PUBLIC;',
      'SELECT * FROM pg_catalog.pg_restore_later_stats();',
      '\\unrestrict abc',
    ];
    expect(await run(lines.join('\n'))).toEqual([
      '2: skipped "SET later_timeout = 0", because unrecognized configuration parameter "later_timeout"',
      '3: skipped "CREATE SCHEMA public" and 1 more (up to line 4), because lockbench does not change existing objects',
      expect.stringMatching(/^5: skipped "CREATE EXTENSION later"/),
      expect.stringMatching(/^7: skipped "GRANT LATER/),
      expect.stringMatching(/^8: skipped .* statistics/),
    ]);
    expect(await ask('TABLE locks')).toEqual([]);
  });

  it('adds the tables that are missing, and leaves the others as they are', async () => {
    await ask('CREATE TABLE old (id int)');
    const table = (name: string): string =>
      `CREATE TABLE ${name} (id int); CREATE INDEX ON ${name} (id); INSERT INTO ${name} VALUES (1);\n`;
    expect(await run(table('old') + table('new'))).toEqual([expect.stringMatching(/^1: .* 2 more \(up to line 1\)/)]);
    expect(await ask('SELECT (SELECT count(*)::int FROM old), id FROM new')).toEqual([[0, 1]]);
    expect(await ask(`SELECT tablename FROM pg_indexes WHERE schemaname = 'public'`)).toEqual([['new']]);
  });

  it('on a server of the user, is refused if it reaches an existing table through a function', async () => {
    await ask(`CREATE TABLE orders AS SELECT 1; CREATE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'TRUNCATE orders'`);
    const content = "CREATE TABLE a AS SELECT now(); COMMIT; SELECT wipe(); ALTER ROLE gone PASSWORD 'hunter2'";
    await expect(run(content, on('target'), true)).rejects.toThrow(
      /only add new objects\n.*through the function wipe\n.*PASSWORD \.\.\." is not a statement that only adds$/,
    );
    expect(await ask(`SELECT *, to_regclass('a') FROM orders`)).toEqual([[1, null]]);
  });

  describe('on a server of the user with roles and orders', () => {
    const state = (): Promise<unknown> =>
      ask(`SELECT last_value, (SELECT count(*) FROM pg_roles), (SELECT count(*) FROM pg_auth_members),
        (SELECT count(*) FROM pg_namespace), (SELECT count(*) FROM pg_type), (SELECT count(*) FROM pg_proc),
        (SELECT count(*) FROM pg_operator) FROM orders_id_seq`);

    beforeAll(async () => {
      await ask(
        'CREATE ROLE shop; CREATE ROLE clerk; ALTER ROLE clerk SET search_path = desk, till, public',
        on('postgres'),
      );
    });
    beforeEach(async () => {
      await ask(`CREATE TABLE orders (id serial); INSERT INTO orders DEFAULT VALUES; CREATE SCHEMA till;
        CREATE DOMAIN ticket AS int DEFAULT nextval('orders_id_seq'); CREATE TABLE queue (id ticket);
        CREATE TABLE events (id uuid DEFAULT gen_random_uuid(), at timestamptz DEFAULT now());
        CREATE VIEW next_order AS SELECT nextval('orders_id_seq'); CREATE VIEW outer_view AS TABLE next_order;
        CREATE VIEW held AS SELECT pid, random() FROM pg_locks;
        CREATE FUNCTION price(int, int DEFAULT 1) ${one}`);
    });

    it.each([
      ['CREATE SCHEMA shop AUTHORIZATION shop; CREATE TABLE shop.orders (id int)', 'hide or overload public.orders,'],
      ['CREATE SCHEMA desk', 'could hide'],
      ['CREATE TABLE till.orders ()', 'hide or overload public.orders,'],
      ['CREATE DOMAIN till.ticket AS text', 'hide or overload public.ticket,'],
      ["CREATE ROLE dev LOGIN SUPERUSER PASSWORD 'dev'", 'creates a role with LOGIN and SUPERUSER'],
      ['CREATE ROLE w SUPERUSER ROLE shop', 'creates a role with SUPERUSER'],
      ['CREATE ROLE w ROLE shop', 'membership with the role shop'],
      ['CREATE ROLE w IN ROLE pg_read_server_files', 'membership with the role pg_read_server_files'],
      ['CREATE TABLE copy (LIKE orders INCLUDING ALL); INSERT INTO copy DEFAULT VALUES', 'sequence from public.orders'],
      ["CREATE TABLE b (id int DEFAULT nextval('orders_id_seq'))", 'nextval for public.orders_id_seq'],
      ['TABLE next_order', 'through the view next_order'],
      ['CREATE TABLE b AS TABLE outer_view', 'through the view outer_view'],
      ['CREATE TABLE b (id ticket)', 'sequence from public.ticket'],
      ['CREATE TABLE b (LIKE queue)', 'sequence from public.queue'],
      [`CREATE FUNCTION lower(varchar) ${one}`, 'overload pg_catalog.lower'],
      [`CREATE FUNCTION concat(text, text, text) ${one}`, 'overload pg_catalog.concat'],
      ["CREATE FUNCTION price(int) RETURNS int LANGUAGE sql AS 'SELECT 2'", 'overload public.price'],
      ['CREATE OPERATOR = (leftarg = varchar, rightarg = varchar, function = textne)', 'overload pg_catalog.='],
    ])('is refused, and changes nothing: %s', async (text, why) => {
      const before = await state();
      await expect(run(`CREATE TABLE a (); COMMIT; ${text}`, on('target'), true)).rejects.toThrow(why);
      expect(await state()).toEqual(before);
    });

    it.each([
      `CREATE TYPE "Kind" AS ENUM ('A', 'B'); CREATE TABLE "Job" (kind "Kind");
        BEGIN; CREATE TYPE "Kind_new" AS ENUM ('A');
        ALTER TABLE "Job" ALTER COLUMN kind TYPE "Kind_new" USING (kind::text::"Kind_new");
        ALTER TYPE "Kind" RENAME TO "Kind_old"; ALTER TYPE "Kind_new" RENAME TO "Kind"; DROP TYPE "Kind_old"; COMMIT`,
      `CREATE FUNCTION f() ${one}; ALTER FUNCTION f() SET search_path = ''`,
      'CREATE TABLE a (id int PRIMARY KEY); LOCK TABLE a; REINDEX TABLE a; CLUSTER a USING a_pkey',
      'CREATE TABLE a (LIKE events INCLUDING ALL); INSERT INTO a DEFAULT VALUES; CREATE TABLE b (LIKE orders)',
      'CREATE ROLE reader; CREATE ROLE writer IN ROLE reader',
      'TABLE held; TABLE pg_locks',
      'CREATE SCHEMA archive; CREATE TABLE archive.orders (id serial)',
    ])('runs whole, and changes nothing the second time: %s', async (text) => {
      expect(await run(text, on('target'), true)).toEqual([]);
      const loaded = await state();
      await run(text, { ...on('target'), host: 'localhost' }, true);
      expect(await state()).toEqual(loaded);
    });
  });

  it('on a server of the user, can create the schema of a role in an empty database', async () => {
    expect(await run('CREATE SCHEMA AUTHORIZATION CURRENT_USER; CREATE TABLE a ()', on('target'), true)).toEqual([]);
  });

  it('on a server of the user, does not fail the second run of a sweep with what the first has created', async () => {
    const content = 'DROP TABLE IF EXISTS a; CREATE TABLE a (id int)';
    expect(await run(content, on('target'), true)).toEqual([]);
    await ask('INSERT INTO a VALUES (1)');
    expect(await run(content, on('target'), true)).toEqual([expect.stringContaining('skipped "DROP TABLE')]);
    expect(await ask('TABLE a')).toEqual([[1]]);
  });

  it('can be written by hand, with DROP and with transactions', async () => {
    await ask('CREATE TABLE a (old int)');
    const lines = [
      "DROP TABLE a; BEGIN; CREATE TYPE t AS ENUM ('x'); COMMIT;",
      "ALTER TYPE t ADD VALUE 'y'; COMMIT;",
      "CREATE TABLE a AS SELECT 'y'::t; SAVEPOINT s; DELETE FROM a; ROLLBACK TO s",
    ];
    expect([await run(lines.join('\n')), await ask('TABLE a')]).toEqual([[], [['y']]]);
  });

  it.each([
    ['\n-- 🔒\nCREATE TABLE b (\n  "🔒🔒🔒🔒🔒🔒🔒🔒" int,\n,);', /a\.sql:5: syntax error/, /plain SQL/],
    ['GRANT ALL ON a TO PUBLIC\nCREATE TABLE b ();', /a\.sql:2: syntax error/, /plain SQL/],
    ['\nCOPY a FROM stdin;\n1\nx\n\\.', /a\.sql:2: invalid input .*COPY a, line 2/, /plain SQL/],
    ['\n\\i other.sql', /a\.sql:2: only psql can run \\i other\.sql/, /plain SQL/],
    ['CREATE EXTENSION later; CREATE TABLE b (a later);', /type "later"/, /skipped "CREATE EXTENSION later"/],
    ['\n-- Dumped from database version 99.1\nCREATE LATER;', /syntax error/, /from PostgreSQL 99, but the server/],
  ])('changes nothing if it has an error: %j', async (text, message, hint) => {
    await expect(run(`CREATE TABLE a (id int); ${text}`)).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringMatching(message) as string,
      hint: expect.stringMatching(hint) as string,
    });
    expect(await ask(`SELECT to_regclass('a')`)).toEqual([[null]]);
  });

  it.skipIf(!runsPgbouncer)('leaves no settings in the session of a pooler', async () => {
    const pooler = await startPgbouncer(on('target'), ['pool_mode = transaction', 'default_pool_size = 1']);
    const endpoint = { ...pooler.endpoint, database: 'target' };
    try {
      await run(`${startOfDump}CREATE TABLE public.a (); BEGIN; COMMIT;`, endpoint);
      expect(await ask('TABLE a', endpoint)).toEqual([]);
    } finally {
      await pooler.close();
    }
  });
});
