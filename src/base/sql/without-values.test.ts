import { expect, it } from 'vitest';
import { rememberPassword } from '../passwords.js';
import { shownStatement, withoutValues } from './without-values.js';

it.each([
  ["update t1 set a = 'it''s', \"b 2\" = -1.5e-3\n  where id = $1", 'update t1 set a = ?, "b 2" = -? where id = $1'],
  ["select E'a\\'b', 'c\\', x'ff', U&'d', 0xff, .5", 'select ?, ?, ?, ?, ?, ?'],
  ["select $$ann$$, $a$ b$$o'b $a$, price$1", 'select ?, ?, price$1'],
  ["/* user=o'hara */ select 'a -- b' -- ann's\nfrom date", 'select ? from date'],
  ["select name from t where name='ann", 'select name from t where name=?'],
  ['select $body$ cut off', 'select ?'],
  ['delete from t where a IN (1, 2,3) or b in ($1, $2)', 'delete from t where a IN (…) or b in (…)'],
])('removes the values from %s', (sql, text) => expect(withoutValues(sql)).toBe(text));

it('masks a secret before it shortens the statement', () => {
  rememberPassword('Hunter2Hunter2');
  const start = `select ${'a'.repeat(85)} "`;
  expect(shownStatement(`${start}Hunter2Hunter2" from users`)).toBe(`${start}***" f…`);
});
