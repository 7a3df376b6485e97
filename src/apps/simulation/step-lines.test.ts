import { beforeAll, expect, it } from 'vitest';
import { numbered } from '../../base/placeholders.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import { sqlAccess, statementsOf } from './gates/sql-access.js';
import type { Step } from './record.js';
import { shownStep } from './step-lines.js';

beforeAll(loadSqlParser);

it.each([
  ['select pg_advisory_lock(hashtext($1))', 'order:7', /^\w+ order:7$/],
  ['select pg_advisory_lock(hashtext($1))', 'a-long-name-of-a-lock:ann@example.com', /^\w+ a-long-name-of-a-lock:<1>$/],
  ['update orders set a = $1', 'ann@example.com', /^update orders$/],
])('shows the target of %s with %s', (sql, value, text) => {
  const access = sqlAccess(statementsOf(sql)[0], [value], { relations: [], functions: [] });
  expect(numbered(shownStep({ access, server: 'PostgreSQL' } as Step))).toMatch(text);
});
