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
];
const dump = "SELECT pg_catalog.set_config('search_path', '', false);";
const table = 'CREATE TABLE a (id int);';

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
  'CREATE MATERIALIZED VIEW v AS SELECT wipe() WITH NO DATA; REFRESH MATERIALIZED VIEW v',
  `${dump} CREATE TABLE public.b (); DELETE FROM public.orders`,
])('refuses the last statement of: %s', (sql) => expect(check(sql)).toEqual({ skipped: [], harmful: [lastOf(sql)] }));

it.each([
  `BEGIN; ${table} CREATE INDEX ON a (id); ALTER TABLE a DROP COLUMN id; GRANT ALL ON a TO me; COMMIT`,
  `${table} INSERT INTO a SELECT id FROM orders ON CONFLICT (id) DO UPDATE SET id = 2; DELETE FROM a`,
  'DROP TABLE IF EXISTS invoices; CREATE TABLE invoices (id int PRIMARY KEY, parent int REFERENCES invoices)',
  'CREATE SCHEMA s; SET search_path = s; CREATE TABLE orders (id int); CREATE INDEX ON orders (id)',
  "CREATE TABLE b (id uuid DEFAULT gen_random_uuid(), n int DEFAULT nextval('s')); INSERT INTO b (at) VALUES (now())",
  'CREATE TABLE orders (id int, parent int REFERENCES orders)',
  'CREATE TABLE b (id int DEFAULT wipe()); COPY b (id) FROM stdin',
  `${table} CREATE TRIGGER t BEFORE UPDATE ON a EXECUTE FUNCTION wipe(); INSERT INTO a VALUES (1)`,
  "CREATE OR REPLACE FUNCTION f() RETURNS int STABLE LANGUAGE sql AS 'SELECT 1'; SELECT f()",
])('allows: %s', (sql) => expect(check(sql)).toEqual({ skipped: [], harmful: [] }));

it.each([
  'CREATE TABLE orders (id int); DELETE FROM orders',
  'CREATE TABLE orders (id int); DO $$ BEGIN END $$',
  'CREATE TABLE IF NOT EXISTS orders (id int); CREATE INDEX IF NOT EXISTS i ON orders (id)',
  "CREATE OR REPLACE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM orders'",
  `${dump} DROP TABLE public.orders`,
  `${dump} ALTER SCHEMA public OWNER TO me`,
  `${dump} CREATE VIEW public.totals AS SELECT 1; CREATE OR REPLACE VIEW public.totals AS SELECT 2`,
])('skips the last statement of: %s', (sql) => expect(check(sql)).toEqual({ skipped: [lastOf(sql)], harmful: [] }));
