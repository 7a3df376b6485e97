import { expect, it } from 'vitest';
import { renderer } from '../outside-data.js';
import { rememberPassword } from '../passwords.js';
import { numbered } from '../placeholders.js';
import { renderSql, shownStatement, withoutValues } from './without-values.js';

it.each([
  ["update t1 set a = 'it''s', \"b 2\" = -1.5e-3\n  where id = $1", 'update t1 set a = ?, "b 2" = -? where id = $1'],
  ["select E'a\\'b', 'c\\', x'ff', U&'d', 0xff, .5", 'select ?, ?, ?, ?, ?, ?'],
  ["select $$ann$$, $a$ b$$o'b $a$, price$1", 'select ?, ?, price$1'],
  ["/* user=o'hara */ select 'a -- b' -- ann's\nfrom date", 'select ? from date'],
  ["select name from t where name='ann", 'select name from t where name=?'],
  ['select $body$ cut off', 'select ?'],
  ['delete from t where a IN (1, 2,3) or b in ($1, $2)', 'delete from t where a IN (…) or b in (…)'],
])('removes the values from %s', (sql, text) => expect(withoutValues(sql)).toBe(text));

it.each([
  ["select $$ann$$, E'ann', 'bob', 4711, 1 /* ann */ -- bob", [], 'select <1>, <1>, <2>, <3>, 1'],
  ['select 1 /* a /* b */ secret */', [], 'select 1'],
  ['select "ann@example.com", "ownerId", sha256($1)', ['4711'], 'select "<1>", "ownerId", sha256($1); <2>'],
  ['savepoint s9f8a7b6c', [], 'savepoint <1>'],
  ['select a limit 10 offset $1', ['20'], 'select a limit 10 offset $1; 20'],
  ['select a /* limit */ 10, "limit" 10', [], 'select a <1>, "limit" <1>'],
  ['set lock_timeout = 750', [], 'set lock_timeout = 750'],
  ["select $1::int * interval '1 ms', $2", ['750', '750'], "select $1::int * interval '1 ms', $2; 750; <1>"],
  [
    "select pg_advisory_lock(hashtext('payouts'), hashtext($1)), 'summer', $2",
    ['segment.admin', 'winter'],
    "select pg_advisory_lock(hashtext('payouts'), hashtext($1)), <1>, $2; segment.admin; <2>",
  ],
])('renders each value of %s by its place', (sql, values, text) => {
  const { statement, parameters } = renderSql(sql, values, renderer());
  expect(numbered([statement, ...parameters].join('; '))).toBe(text);
});

it('masks a secret before it shortens the statement', () => {
  rememberPassword('Hunter2Hunter2');
  const start = `select ${'a'.repeat(85)} "`;
  expect(shownStatement(`${start}Hunter2Hunter2" from users`)).toBe(`${start}***" f…`);
});
