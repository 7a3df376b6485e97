import { expect, it } from 'vitest';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import { ExistingObjects, type CatalogRow } from './existing-objects.js';
import { openSqlChecks, startupCheck } from './startup-statements.js';

await loadSqlParser();

const builtIn = (name: string, isVolatile: boolean) =>
  ({ kind: 'function', schema: 'pg_catalog', name, isVolatile }) as const;
const catalog: readonly CatalogRow[] = [
  ...['public', 'billing'].map((name) => ({ kind: 'schema', name }) as const),
  ...['locks', 'locks_end', 'jobs', 'jobs_due'].map((name) => ({ kind: 'relation', schema: 'public', name }) as const),
  ...['invoices', 'jobs'].map((name) => ({ kind: 'relation', schema: 'billing', name }) as const),
  { kind: 'view', schema: 'public', name: 'next_order' },
  { kind: 'function', schema: 'public', name: 'wipe', isVolatile: true, source: 'DELETE FROM locks' },
  builtIn('version', false),
  ...['pg_try_advisory_lock', 'set_config', 'random', 'pg_terminate_backend'].map((name) => builtIn(name, true)),
];
const newCheck = () => startupCheck(new ExistingObjects(catalog, 'me', ['public']));

it.each([
  '',
  'SELECT version(), random(); SELECT * FROM locks WHERE name = $1 FOR UPDATE; SHOW server_version',
  "SET statement_timeout = 5; SELECT set_config('a.b', $1, false); LISTEN a; DISCARD ALL",
  'BEGIN; SAVEPOINT a; SELECT pg_try_advisory_lock(1); ROLLBACK TO a; ROLLBACK',
  'PREPARE a AS DELETE FROM locks',
  'CREATE TABLE IF NOT EXISTS locks (name text); CREATE INDEX IF NOT EXISTS locks_end ON locks (name)',
  'CREATE TABLE fresh (id int); CREATE INDEX ON fresh (id); INSERT INTO fresh VALUES (1)',
  "CREATE OR REPLACE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM locks'",
])('lets this pass: %s', (sql) => expect(newCheck()(sql)).toBeNull());

it.each([
  ['SELECT 1; DELETE FROM locks; SELECT 2', 'public.locks'],
  ['CREATE TABLE IF NOT EXISTS locks (name text); INSERT INTO locks VALUES ($1)', 'public.locks'],
  ['CREATE INDEX IF NOT EXISTS other ON locks (name)', 'public.locks'],
  ['CREATE INDEX IF NOT EXISTS jobs_due ON jobs (due)', 'public.jobs'],
  ['DELETE FROM invoices', 'billing.invoices'],
  ['SET search_path = other; DELETE FROM locks', 'public.locks'],
  ["CREATE OR REPLACE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'SELECT'", 'public.wipe'],
  ['SELECT wipe()', 'the function wipe'],
  ['SELECT pg_terminate_backend(1)', 'the function pg_terminate_backend'],
  ['TABLE next_order', 'the view next_order'],
  ["COMMIT PREPARED 'a'", 'not a statement that only adds'],
  ['EXECUTE a', 'not a statement that only adds'],
  ['DO $$ BEGIN END $$', 'not a statement that only adds'],
  ['DELET', 'not valid SQL'],
])('stops this: %s', (sql, why) => expect(newCheck()(sql)).toContain(why));

it('remembers what earlier requests have created', () => {
  const check = newCheck();
  expect(check('CREATE VIEW v AS TABLE locks')).toBeNull();
  expect(check('DELETE FROM v')).toContain('the view v');
});

const alone = await openSqlChecks();

it.each([
  ['SELECT version(), count(*) FROM users', true],
  ['CREATE TABLE IF NOT EXISTS locks (name text); CREATE INDEX IF NOT EXISTS i ON locks (name)', true],
  ['EXPLAIN DELETE FROM users', true],
  ['EXPLAIN ANALYZE SELECT 1', true],
  ['EXPLAIN (ANALYZE) DELETE FROM users', false],
  ['DELETE FROM users WHERE id = 1', false],
  ['DROP SCHEMA public CASCADE', false],
  ['SELECT clean_up()', false],
])('without a login, loading may send %s: %s', (sql, isHarmless) => {
  expect(alone.whyHarmful(sql) === null).toBe(isHarmless);
});

it.each([
  ['DELETE FROM locks', true],
  ['DELETE FROM locks WHERE 1 = 1', true],
  ['WITH gone AS (DELETE FROM app.locks RETURNING 1) SELECT count(*) FROM gone', true],
  ['SELECT 1; TRUNCATE locks', true],
  ['DROP TABLE IF EXISTS locks', true],
  ['DROP SCHEMA public CASCADE', true],
  ['DROP DATABASE app', true],
  ['DELETE FROM locks WHERE ends_at < now()', false],
  ['UPDATE counters SET n = n + 1', false],
  ['DROP FUNCTION IF EXISTS acquire', false],
])('a first call clears data with %s: %s', (sql, clears) => {
  expect(alone.whyClears(sql) !== null).toBe(clears);
});
