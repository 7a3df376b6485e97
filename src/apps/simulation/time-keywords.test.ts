import { expect, it } from 'vitest';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import { withTimeFunctions } from './time-keywords.js';

await loadSqlParser();
const bytesOf = (text: string): string => Buffer.from(text).toString('latin1');

it.each([
  [
    "select 'ü current_date', CURRENT_TIMESTAMP, current_user",
    `select 'ü current_date', "current_timestamp"(), current_user`,
  ],
  [
    'update t set a = localtimestamp (3) where b < Current_Date',
    'update t set a = "localtimestamp" (3) where b < "current_date"()',
  ],
  ['selec current_date', 'selec current_date'],
])('rewrites %s', (sql, expected) => expect(withTimeFunctions(bytesOf(sql))).toBe(bytesOf(expected)));
