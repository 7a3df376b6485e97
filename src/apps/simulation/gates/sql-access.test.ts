import { expect, it } from 'vitest';
import type { Relation } from '../snapshot/app-catalog.js';
import { loadSqlParser } from '../../../base/sql/parse-sql.js';
import { statementOf } from '../../load/statements.js';
import { sqlAccess, statementsOf } from './sql-access.js';

await loadSqlParser();
const relations = ['jobs', 'until', 'Ünit'].map((name) => ({ name, kind: 'r', neighbours: [] }) as unknown as Relation);
const queue = 'with j as (select id from jobs q for update of q skip locked) update jobs set n = 1 from j';

it.each([
  ["select $$it's$$, n from jobs where a = 'x'", 'select jobs', 'jobs', ''],
  ['select extract(epoch from until) from jobs FOR UPDATE', 'select jobs for update', 'jobs', 'jobs'],
  ['/* until */ insert into s."Ünit" select * from JOBS', 'insert Ünit', 'Ünit,jobs', 'Ünit'],
  [queue, 'update jobs for update', 'jobs', 'jobs,jobs'],
  ['lock table jobs', 'lock jobs', 'jobs', 'jobs'],
  ['select pg_catalog.pg_advisory_lock(0, hashtext($1))', 'pg_advisory_lock 0 a', '', 'advisory lock'],
  ['select tick()', 'select tick', '*', '*'],
  ['do $$ begin end $$', 'do ', '*', '*'],
  ['selec 1', 'statement ', '*', '*'],
  ["select 'pg_advisory_lock(1) from jobs'", undefined, undefined, undefined],
])('the search reads %s', (sql, ...expected) => {
  const access =
    sqlAccess(statementsOf(Buffer.from(sql).toString('latin1'))[0]!, ['a'], { relations, functions: ['tick'] }) ??
    undefined;
  expect([access && `${access.verb} ${access.target}`, access?.reads.join(), access?.writes.join()]).toEqual(expected);
});

it.each([
  [queue, 'any-row', 'jobs *'],
  ['BEGIN; LOCK TABLE jobs IN EXCLUSIVE MODE', 'table', 'jobs *'],
  ['lock table jobs in access share mode', 'other', ''],
  ['select extract(epoch from until) from jobs for update', 'rows', 'jobs *'],
  ["select 'pg_advisory_lock(1)'", 'other', ''],
])('the load test reads %s', (sql, kind, pattern) => expect(statementOf(sql)).toMatchObject({ kind, pattern }));
