import { expect, it } from 'vitest';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import { ExistingObjects, type CatalogRow } from './existing-objects.js';
import { checkOnlyAdds } from './only-adding.js';
import { statementsIn } from './sql-file.js';

await loadSqlParser();

const catalog: readonly CatalogRow[] = [
  { kind: 'schema', name: 'public' },
  { kind: 'schema', name: 'billing' },
  ...['orders', 'orders_id_seq', 'totals', 'mood'].map(
    (name) => ({ kind: 'relation', schema: 'public', name }) as const,
  ),
  { kind: 'relation', schema: 'billing', name: 'invoices' },
  { kind: 'function', schema: 'public', name: 'wipe', isVolatile: true, source: 'DELETE FROM orders' },
  { kind: 'function', schema: 'pg_catalog', name: 'now' },
  { kind: 'function', schema: 'pg_catalog', name: 'lower', signature: { types: ['text'], fewest: 1, most: 1 } },
  { kind: 'function', schema: 'pg_catalog', name: '+', signature: { types: ['int4', 'int4'], fewest: 2, most: 2 } },
  { kind: 'function', schema: 'public', name: 'sum', source: '1', signature: { types: ['_int4'], fewest: 1, most: 1 } },
  { kind: 'text', schema: 'pg_catalog', name: 'english' },
  { kind: 'default', schema: 'public', name: 'orders' },
  { kind: 'domain', schema: 'public', name: 'ticket' },
  { kind: 'view', schema: 'public', name: 'next_order' },
  { kind: 'role', name: 'me' },
  { kind: 'role', name: 'app' },
  { kind: 'path', name: 'tenant, billing, public' },
];
const dump = "SELECT pg_catalog.set_config('search_path', '', false);";
const table = 'CREATE TABLE a (id int);';
const body = "RETURNS int LANGUAGE sql AS 'SELECT 1'";

function check(sql: string): { readonly skipped: readonly string[]; readonly harmful: readonly string[] } {
  const { skipped, harmful } = checkOnlyAdds(
    statementsIn(sql),
    new ExistingObjects(catalog, 'me', ['$user', 'public']),
  );
  return { skipped: [...skipped.keys()].map(({ text }) => text), harmful: harmful.map((one) => one.statement.text) };
}
const lastOf = (sql: string): string => statementsIn(sql).at(-1)!.text;

it.each([
  'DROP TABLE IF EXISTS a, orders',
  'DROP SCHEMA public CASCADE',
  'DROP FUNCTION wipe()',
  'DROP TRIGGER t ON orders',
  'DROP OWNED BY me',
  'TRUNCATE public.ORDERS',
  'UPDATE orders SET id = 1',
  'INSERT INTO orders VALUES (1)',
  'COPY orders FROM stdin',
  'MERGE INTO orders USING totals ON true WHEN MATCHED THEN DELETE',
  'WITH gone AS (DELETE FROM orders RETURNING id) SELECT * FROM gone',
  'CREATE TABLE b AS WITH gone AS (DELETE FROM orders RETURNING id) SELECT * FROM gone',
  'DO $$ BEGIN END $$',
  'CALL tidy()',
  'EXPLAIN ANALYZE DELETE FROM orders',
  'SELECT wipe()',
  "SELECT dblink_exec('DELETE FROM orders')",
  "SELECT setval('orders_id_seq', 1)",
  "SELECT setval('orders' || '_id_seq', 1)",
  "CREATE FUNCTION f() RETURNS void LANGUAGE sql AS 'DELETE FROM orders'; SELECT f()",
  "CREATE OR REPLACE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'SELECT'",
  'CREATE OR REPLACE VIEW totals AS SELECT 1',
  'ALTER TABLE orders ADD COLUMN x int',
  'ALTER TABLE orders RENAME TO b',
  'ALTER TABLE orders SET SCHEMA billing',
  "ALTER TYPE mood ADD VALUE 'x'",
  'ALTER SEQUENCE orders_id_seq RESTART',
  "ALTER ROLE me PASSWORD 'x'",
  'CREATE UNIQUE INDEX ON orders (id)',
  'CREATE TABLE b (id int REFERENCES orders)',
  'CREATE TABLE b (id int); ALTER TABLE b ADD FOREIGN KEY (id) REFERENCES orders',
  'CREATE TRIGGER t AFTER INSERT ON orders EXECUTE FUNCTION wipe()',
  'CREATE RULE r AS ON INSERT TO orders DO INSTEAD NOTHING',
  'CREATE POLICY p ON orders USING (false)',
  'CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION wipe()',
  'CREATE TABLE b PARTITION OF orders DEFAULT',
  'CREATE SEQUENCE s OWNED BY orders.id',
  'CREATE SCHEMA s CREATE TABLE b ()',
  'REVOKE ALL ON ALL TABLES IN SCHEMA public FROM me',
  "COMMENT ON COLUMN orders.id IS 'x'",
  'SET standard_conforming_strings = off',
  'CREATE TABEL b ()',
  'BEGIN; ROLLBACK',
  'SET search_path = billing; DELETE FROM invoices',
  "SELECT set_config('search_path', 'billing', false); DELETE FROM invoices",
  'SET ROLE billing; DELETE FROM invoices',
  'SET search_path = billing; RESET ALL; DELETE FROM orders',
  'SET LOCAL search_path = billing; COMMIT; DELETE FROM orders',
  'CREATE TEMP TABLE IF NOT EXISTS orders (); DROP TABLE orders',
  'CREATE TABLE IF NOT EXISTS orders (id int); INSERT INTO orders VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 2',
  'CREATE TABLE IF NOT EXISTS orders (id int); ALTER TABLE orders DROP COLUMN id',
  `${table} COPY a FROM PROGRAM 'true'`,
  `${table} ALTER TABLE a ATTACH PARTITION orders DEFAULT`,
  `${table} ALTER TABLE a INHERIT orders`,
  `${table} ALTER TABLE a ADD COLUMN b int DEFAULT wipe()`,
  `${table} CREATE TRIGGER t AFTER INSERT ON a EXECUTE FUNCTION wipe(); INSERT INTO a VALUES (1)`,
  `${table} CREATE TRIGGER t AFTER TRUNCATE ON a EXECUTE FUNCTION wipe(); TRUNCATE a`,
  `${table} CREATE RULE r AS ON INSERT TO a DO ALSO DELETE FROM orders; INSERT INTO a VALUES (1)`,
  `${table} ALTER TABLE a ALTER id SET DEFAULT wipe(); INSERT INTO a DEFAULT VALUES`,
  'CREATE TABLE b (id int DEFAULT wipe()); INSERT INTO b DEFAULT VALUES',
  'CREATE TABLE b (id int CHECK (wipe())); COPY b (id) FROM stdin',
  'CREATE DOMAIN d AS int CHECK (wipe()); CREATE TABLE b (id d); INSERT INTO b VALUES (1)',
  'CREATE VIEW v AS TABLE orders; DELETE FROM v',
  'CREATE VIEW v AS TABLE orders; ALTER VIEW v RENAME TO w; DELETE FROM w',
  'CREATE VIEW v AS SELECT wipe(); SELECT * FROM v',
  'CREATE VIEW v AS SELECT wipe(); ALTER VIEW v RENAME TO w; SELECT * FROM w',
  'CREATE VIEW v AS SELECT 1; CREATE VIEW w AS TABLE v; CREATE OR REPLACE VIEW v AS SELECT wipe(); TABLE w',
  'CREATE VIEW v AS SELECT 1; CREATE VIEW w AS TABLE v; ALTER VIEW v RENAME TO x; CREATE OR REPLACE VIEW x AS SELECT wipe(); TABLE w',
  `CREATE FUNCTION f() ${body} STABLE; CREATE VIEW v AS SELECT f(); CREATE OR REPLACE FUNCTION f() ${body}; TABLE v`,
  'SELECT * FROM next_order',
  'CREATE VIEW v AS TABLE next_order; SET search_path = billing; TABLE public.v',
  'CREATE VIEW v AS TABLE public.next_order; CREATE TABLE b AS TABLE v',
  ...['() INHERITS (b)', '(LIKE b INCLUDING DEFAULTS)', 'PARTITION OF b DEFAULT'].map(
    (child) => `CREATE TABLE b (id int DEFAULT wipe()); CREATE TABLE c ${child}; INSERT INTO c DEFAULT VALUES`,
  ),
  `${table} CREATE TABLE b (); ALTER TABLE a ATTACH PARTITION b DEFAULT; ALTER TABLE a ALTER id SET DEFAULT wipe(); INSERT INTO b DEFAULT VALUES`,
  `${table} CREATE TABLE b () INHERITS (a); ALTER TABLE b RENAME TO c; ALTER TABLE a ALTER id SET DEFAULT wipe(); INSERT INTO c DEFAULT VALUES`,
  'CREATE TABLE b (id int DEFAULT wipe()); CREATE TABLE c () INHERITS (b); ALTER TABLE c RENAME id TO n; INSERT INTO c (id) VALUES (1)',
  'CREATE MATERIALIZED VIEW v AS SELECT wipe() WITH NO DATA; REFRESH MATERIALIZED VIEW v',
  `${dump} CREATE TABLE public.b (); DELETE FROM public.orders`,
  'CREATE USER dev',
  'CREATE ROLE w NOLOGIN ROLE app',
  'CREATE ROLE w ADMIN CURRENT_USER',
  'CREATE ROLE w IN ROLE app',
  'CREATE SCHEMA app',
  'CREATE SCHEMA AUTHORIZATION CURRENT_USER',
  'CREATE SCHEMA tenant',
  'CREATE TABLE billing.orders ()',
  "SET search_path = billing; CREATE TYPE mood AS ENUM ('a')",
  'CREATE TABLE billing.b (); ALTER TABLE billing.b RENAME TO orders',
  'CREATE SCHEMA s; CREATE TABLE s.orders (); ALTER TABLE s.orders SET SCHEMA billing',
  'CREATE SCHEMA s; ALTER SCHEMA s RENAME TO app',
  'ALTER SCHEMA billing RENAME TO s',
  'ALTER TYPE mood RENAME TO b',
  `CREATE FUNCTION lower(varchar) ${body}`,
  `CREATE FUNCTION lower(text, int DEFAULT 1) ${body}`,
  `CREATE FUNCTION sum(int) ${body}`,
  `CREATE FUNCTION f(varchar) ${body}; ALTER FUNCTION f RENAME TO lower`,
  'CREATE AGGREGATE lower(int) (sfunc = int4pl, stype = int)',
  'CREATE OPERATOR + (leftarg = int, rightarg = text, function = f)',
  'CREATE TABLE b (LIKE orders INCLUDING DEFAULTS)',
  "CREATE TABLE b (id int DEFAULT nextval('public.orders_id_seq'::regclass))",
  `${table} ALTER TABLE a ALTER id SET DEFAULT nextval(pg_get_serial_sequence('orders', 'id'))`,
  "CREATE DOMAIN d AS int DEFAULT nextval('orders_id_seq')",
  'CREATE TABLE b (id ticket)',
  'LOCK TABLE orders',
  'REINDEX TABLE orders',
  'CLUSTER',
  'ALTER POLICY p ON orders USING (false)',
  'ALTER FUNCTION wipe() SET search_path = billing',
  'ALTER TEXT SEARCH CONFIGURATION english DROP MAPPING FOR word',
  `CREATE FUNCTION f() ${body} STABLE; ALTER FUNCTION f() VOLATILE`,
  `CREATE FUNCTION g(int) ${body} STABLE; CREATE FUNCTION f() ${body}; ALTER FUNCTION f RENAME TO g; SELECT g()`,
  'CREATE TABLE b (id int DEFAULT wipe(), n int); INSERT INTO b (n) VALUES (1)',
  'CREATE TABLE b (id int DEFAULT wipe()); INSERT INTO b (id) VALUES (DEFAULT)',
  'CREATE TABLE b (id int DEFAULT wipe()); WITH c AS (INSERT INTO b DEFAULT VALUES) INSERT INTO b (id) VALUES (1)',
])('refuses the last statement of: %s', (sql) => expect(check(sql)).toEqual({ skipped: [], harmful: [lastOf(sql)] }));

it.each([
  `BEGIN; ${table} CREATE INDEX ON a (id); ALTER TABLE a DROP COLUMN id; GRANT ALL ON a TO me; COMMIT`,
  `${table} INSERT INTO a SELECT id FROM orders ON CONFLICT (id) DO UPDATE SET id = 2; DELETE FROM a`,
  'DROP TABLE IF EXISTS invoices; CREATE TABLE invoices (id int PRIMARY KEY, parent int REFERENCES invoices)',
  'CREATE SCHEMA s; SET search_path = s; CREATE TABLE orders (id int); CREATE INDEX ON orders (id)',
  "CREATE TABLE b (id uuid DEFAULT gen_random_uuid(), n int DEFAULT nextval('s')); INSERT INTO b (at) VALUES (now())",
  'CREATE TABLE orders (id int, parent int REFERENCES orders)',
  'CREATE VIEW v AS TABLE totals; ALTER VIEW v RENAME TO w; TABLE w; TABLE billing.next_order',
  `${table} CREATE TABLE c () INHERITS (a); CREATE TABLE b (id int DEFAULT wipe()); INSERT INTO c DEFAULT VALUES`,
  'CREATE TABLE b (id int DEFAULT wipe()); COPY b (id) FROM stdin',
  `${table} CREATE TRIGGER t BEFORE UPDATE ON a EXECUTE FUNCTION wipe(); INSERT INTO a VALUES (1)`,
  "CREATE OR REPLACE FUNCTION f() RETURNS int STABLE LANGUAGE sql AS 'SELECT 1'; SELECT f()",
  'CREATE ROLE reader; CREATE USER writer NOLOGIN NOSUPERUSER INHERIT IN ROLE reader',
  'CREATE ROLE app LOGIN SUPERUSER',
  'CREATE TABLE lower (now int); CREATE TABLE english (id int); INSERT INTO english VALUES (1)',
  `CREATE FUNCTION f(int) ${body}; CREATE FUNCTION f(text) ${body}; ALTER FUNCTION f(int) SET search_path = ''`,
  `CREATE FUNCTION lower() ${body}; CREATE FUNCTION lower(int, int) ${body}; CREATE FUNCTION lower(text) ${body}`,
  `CREATE SCHEMA s; CREATE FUNCTION s.lower(varchar) ${body}`,
  "CREATE FUNCTION sum(a integer[], OUT b int) LANGUAGE sql AS 'SELECT 2'",
  'CREATE TABLE b (LIKE orders INCLUDING ALL EXCLUDING DEFAULTS)',
  "CREATE TYPE t AS ENUM ('a'); ALTER TYPE t RENAME TO old; DROP TYPE old",
  `${table} LOCK a; ALTER TABLE a RENAME id TO orders; REINDEX TABLE a; CLUSTER a; ALTER TABLE a SET SCHEMA billing`,
  'CREATE TEXT SEARCH CONFIGURATION c (COPY = english); ALTER TEXT SEARCH CONFIGURATION c DROP MAPPING FOR word',
  'CREATE TABLE b (id int DEFAULT wipe()); INSERT INTO b (id) VALUES (1)',
])('allows: %s', (sql) => expect(check(sql)).toEqual({ skipped: [], harmful: [] }));

it.each(['LOGIN', 'SUPERUSER', 'CREATEDB', 'CREATEROLE', 'REPLICATION', 'BYPASSRLS'])(
  'refuses a role with %s',
  (word) => {
    const { harmful } = checkOnlyAdds(statementsIn(`CREATE ROLE dev ${word}`), new ExistingObjects(catalog, 'me', []));
    expect(harmful).toMatchObject([{ why: `creates a role with ${word}` }]);
  },
);

it('does not build the replacement of a type again', () => {
  const replacement = "CREATE TYPE next AS ENUM ('b')";
  const sql = `CREATE TYPE mood AS ENUM ('a'); ${replacement}; DROP TYPE mood; ALTER TYPE next RENAME TO mood`;
  expect(check(sql)).toEqual({ skipped: ['DROP TYPE mood', replacement], harmful: [] });
});

it.each([
  'CREATE TABLE orders (id int); DELETE FROM orders',
  'CREATE TABLE orders (id int); DO $$ BEGIN END $$',
  'CREATE TABLE IF NOT EXISTS orders (id int); CREATE INDEX IF NOT EXISTS i ON orders (id)',
  "CREATE OR REPLACE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM orders'",
  "CREATE FUNCTION sum(orders.ids%TYPE) RETURNS int LANGUAGE sql AS '1'",
  `${dump} DROP TABLE public.orders`,
  `${dump} ALTER SCHEMA public OWNER TO me`,
  `${dump} CREATE VIEW public.totals AS SELECT 1; CREATE OR REPLACE VIEW public.totals AS SELECT 2`,
])('skips the last statement of: %s', (sql) => expect(check(sql)).toEqual({ skipped: [lastOf(sql)], harmful: [] }));
