/** Holds the snapshot against plain queries that read all of the database. */
import type { Client } from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../base/random.js';
import type { PrivateServers } from '../../../servers/private.testing.js';
import { foreignServerError } from '../../../backends/postgres/foreign-servers.js';
import { closeConnection, openConnection } from '../../../backends/postgres/postgres-connection.js';
import { postgres, runsPostgres } from '../../../backends/postgres/postgres.testing.js';
import { MissingTable, PostgresSnapshot } from './postgres-snapshot.js';

const schema = `create table small (id serial primary key, n int);
  create table medium (id int generated always as identity (cache 20) primary key, n int, twice int generated always as (2 * n) stored);
  create table large (id int, n int, at timestamptz default '2020-01-02', share float default 1 / 3.0);
  insert into small (n) select 0 from generate_series(1, 5);
  insert into medium (n) select 0 from generate_series(1, 100);
  insert into large select i / 2, 0 from generate_series(1, 2000) i;
  create table events (n int); create publication cdc for table events;
  create table parts (n int) partition by list (n);
  create table part_1 partition of parts for values in (1); insert into parts values (1);
  create materialized view total as select 1 as id, sum(n) from small; create unique index on total (id);
  create sequence down increment -2;
  update small set n = 7 where id = 1`;
const tables = ['small', 'medium', 'large', 'events'];
const statements = [
  ...tables
    .slice(0, 3)
    .flatMap((table) => [
      `insert into ${table} (n) values (ID)`,
      `update ${table} set n = n + 1 where id <= ID`,
      `delete from ${table} where id = ID or n = ID`,
      `begin; delete from ${table} where id < 9; rollback`,
    ]),
  'insert into events values (ID)',
  'refresh materialized view total',
  'refresh materialized view concurrently total',
  'create table if not exists part_ID partition of parts for values in (ID); insert into parts values (ID)',
  'drop table if exists part_1',
  "select nextval('down')",
];

describe.skipIf(!runsPostgres)('a database of the test', () => {
  let own: PrivateServers;
  let [app, reader]: Client[] = [];
  let snapshot: PostgresSnapshot;
  const rowsOf = async (source: string): Promise<string[]> =>
    (await reader!.query<{ row: object }>(`select jsonb_strip_nulls(to_jsonb(x)) as row from ${source} x`)).rows
      .map(({ row }) => JSON.stringify(row))
      .sort();
  const everything = async (): Promise<string[][]> => {
    const all = [];
    for (const source of [...tables, 'parts', 'total', 'pg_sequences', 'pg_publication', "pg_partition_tree('parts')"])
      all.push(await rowsOf(source));
    return all;
  };
  const without = (rows: readonly string[], others: readonly string[]): string[] => {
    const rest = [...others];
    return rows.filter((row) => !rest.includes(row) || !rest.splice(rest.indexOf(row), 1));
  };

  beforeAll(async () => {
    own = await postgres();
    const endpoint = own.servers.endpoints[0]!;
    [app, reader] = await Promise.all([1, 2].map(() => openConnection(endpoint, 10_000, 'app')));
    await app!.query(`${schema}; set datestyle = 'SQL, DMY'; set extra_float_digits = -5`);
    snapshot = await PostgresSnapshot.open(endpoint);
    await snapshot.save();
  });
  afterAll(async () => {
    for (const client of [app, reader]) closeConnection(client!);
    snapshot.close();
    await own.close();
  });

  it('has its changes listed and undone', async () => {
    const random = seededRandom(1, 'statements');
    const saved = await everything();
    for (let round = 0; round < 45; round += 1) {
      const chosen = Array.from({ length: 6 }, () =>
        statements[Math.floor(random() * statements.length)]!.replaceAll('ID', String(1 + Math.floor(random() * 3))),
      );
      for (const text of round === 42 ? ['truncate large', ...chosen] : chosen) await app!.query(text);
      const changes = await snapshot.changes();
      for (const [at, name] of tables.entries()) {
        const { before = [], after = [] } = changes.find(({ table }) => table.name === name) ?? {};
        const now = await rowsOf(name);
        const listed = [before, after].map((rows) => rows.map((row) => JSON.stringify(row)).sort());
        expect(listed, chosen.join('; ')).toEqual([without(saved[at]!, now), without(now, saved[at]!)]);
      }
      await snapshot.restore();
      expect(await everything(), chosen.join('; ')).toEqual(saved);
    }
  });

  it('gives other ids only in a shifted run', async () => {
    const ids = [];
    for (const isShifted of [false, true, true, false]) {
      await snapshot.restore(isShifted);
      ids.push((await app!.query<{ id: number }>('insert into medium default values returning id')).rows[0]!.id);
    }
    expect([ids[0], ids[3], new Set(ids).size]).toEqual([101, 101, 3]);
  });

  it.each([
    "create extension dblink; select dblink_connect('hostaddr=127.0.0.1 port=PORT user=lockbench dbname=postgres')",
    "create subscription s connection 'host=127.0.0.1 port=PORT user=lockbench dbname=postgres' publication cdc with (create_slot = false)",
  ])('reaches no server with: %s', async (text) => {
    const said = await app!.query(text.replace('PORT', String(own.servers.endpoints[0]!.port))).then(
      () => '',
      (error: Error & { detail?: string }) => `${error.message} ${error.detail}`,
    );
    expect(foreignServerError(said)?.code, said).toBe('OTHER_SERVER');
  });

  it('says that a dropped table cannot come back', async () => {
    await app!.query('drop table events');
    await expect(snapshot.restore()).rejects.toThrow(MissingTable);
  });
});
