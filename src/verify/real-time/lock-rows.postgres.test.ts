import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { postgres, runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import type { PrivateServers } from '../../servers/private.testing.js';
import { lockRows } from './lock-rows.js';

const name = 'lockbench:0a1b2c3d:1:test1-the-lock';
const insert = 'INSERT INTO locks (name) VALUES ($1) ON CONFLICT DO NOTHING';
const columns = 'name text PRIMARY KEY, since timestamptz DEFAULT now()';
const plain = `CREATE TABLE locks (${columns})`;
const partitioned = [
  `${plain} PARTITION BY RANGE (name)`,
  `CREATE TABLE of_app PARTITION OF locks FOR VALUES FROM (MINVALUE) TO ('l')`,
  `CREATE TABLE of_test PARTITION OF locks DEFAULT`,
];
const withId = 'CREATE TABLE locks (id serial PRIMARY KEY, name text UNIQUE, since timestamptz DEFAULT now())';
const add = (value: string, table = 'locks'): string => `INSERT INTO ${table} (name) VALUES ('${value}')`;
const onUpdate = (body: string): readonly string[] => [
  `CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NEW; END $$`,
  'CREATE TRIGGER touch BEFORE UPDATE ON locks FOR EACH ROW EXECUTE FUNCTION touch()',
];

describe.skipIf(!runsPostgres)(`moving the row of a lock back in time${skipped}`, () => {
  let own: PrivateServers;
  const sql = (text: string): Promise<unknown> => own.servers.controls[0]!.call(text);
  const prepare = async (statements: readonly string[]): Promise<void> => {
    for (const statement of statements) await sql(statement);
  };
  const age = (commands: string): Promise<unknown> => lockRows(own.servers.endpoints[0]!).age!(name, commands);
  const oldRows = (): Promise<unknown> => sql(`SELECT name FROM locks WHERE since < now() - interval '3 years'`);
  const everything = (): Promise<unknown> => sql(`SELECT schema_to_xml('public', true, false, '')::text`);

  beforeAll(async () => void (own = await postgres()));
  afterAll(() => own.close());
  beforeEach(() => prepare(['DROP SCHEMA public CASCADE', 'CREATE SCHEMA public']));

  // The first rows of two partitions have the same ctid.
  it.each([
    ['a partitioned table', [...partitioned, add('app')], insert],
    ['an inherited table', [plain, 'CREATE TABLE of_app () INHERITS (locks)', add('app', 'of_app')], insert],
    [
      'a table with similar names',
      [plain, ...['the-lock', name.replace('0a1b', 'ffff'), name.replace('test1', 'test11')].map((one) => add(one))],
      insert,
    ],
    [
      'a table of an ORM',
      [withId, add('app')],
      'INSERT INTO "public"."locks" ("name") VALUES ($1) ON CONFLICT ( "name" ) DO UPDATE SET "name" = EXCLUDED."name"',
    ],
  ])('changes only this row in %s', async (_, statements, commands) => {
    await prepare([...statements, add(name)]);
    expect(await age(commands)).toMatchObject({ table: 'locks', isOld: true });
    expect(await oldRows()).toEqual([[name]]);
  });

  it('notices a trigger that sets the time again', async () => {
    await prepare([plain, ...onUpdate('NEW.since = now()'), add(name)]);
    expect(await age(insert)).toMatchObject({ isOld: false });
  });

  const rename = `UPDATE locks SET name = '${name}'`;
  it.each([
    ['the lock has written its name into a row of the app', [withId, add('app'), rename], rename],
    ['the lock inserts rows, but also renames them', [withId, add('app'), rename], `${insert} ${rename}`],
    [
      'the lock has taken over a row of the app',
      [withId, add('app'), rename],
      'INSERT INTO locks (id, name) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET since = now(), name = excluded.name',
    ],
    [
      'a row of the app mentions the lock',
      [`CREATE TABLE locks (${columns}, note jsonb)`, add('app'), `UPDATE locks SET note = '["${name}"]'`, add(name)],
      insert,
    ],
    [
      'a trigger would change a row of the app',
      [plain, `CREATE TABLE jobs (${columns})`, add('app', 'jobs'), add(name), ...onUpdate('DELETE FROM jobs')],
      insert,
    ],
    [
      'a partition is large',
      [
        ...partitioned,
        'ALTER TABLE of_app SET (fillfactor = 10)',
        `INSERT INTO locks SELECT repeat('a', 500) || n FROM generate_series(1, 2500) AS n`,
        add(name),
      ],
      insert,
    ],
  ])('changes nothing and has no result if %s', async (_, statements, commands) => {
    await prepare(statements);
    const before = await everything();
    expect(await age(commands)).toBeNull();
    expect(await everything()).toEqual(before);
  });
});
