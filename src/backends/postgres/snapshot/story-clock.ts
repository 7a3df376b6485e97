/**
 * Lets `now()` and similar functions differ from the real time. `pg_sleep` and timeouts
 * stay real. The offset is in a sequence, because no snapshot hides its value. No ORM looks for tables in its schema.
 */
import type { Client } from 'pg';
import { withTimeFunctions } from '../../../base/sql/time-keywords.js';

const keywords = {
  current_timestamp: 'timestamptz',
  localtimestamp: 'timestamp',
  current_time: 'timetz',
  localtime: 'time',
  current_date: 'date',
};
const sequence = 'information_schema.lockbench_clock';
const ahead = `pg_catalog.pg_sequence_last_value('${sequence}')`;
/** The time stands still during a transaction, so the offset of its first use is kept. */
const aheadInTransaction = `coalesce(nullif(current_setting('lockbench.ahead', true), ''), set_config('lockbench.ahead', ${ahead}::text, true))::bigint`;

const replace = (name: string, volatility: string, ms: string): string => `
  alter function pg_catalog.${name}() rename to real_${name};
  create function pg_catalog.${name}() returns timestamptz language plpgsql ${volatility}
    as $$ begin return pg_catalog.real_${name}() + ${ms} * interval '1 ms'; end $$;`;

export const setClockAhead = (ms: number): string => `select setval('${sequence}', ${Math.round(ms)});`;

/** Run it before the app creates its tables, because their defaults keep the function that they were created with. */
export const installClock = [
  `create sequence ${sequence} minvalue ${Number.MIN_SAFE_INTEGER}; grant select on ${sequence} to public;`,
  setClockAhead(0),
  replace('now', 'stable', aheadInTransaction),
  replace('transaction_timestamp', 'stable', aheadInTransaction),
  replace('statement_timestamp', 'stable', ahead),
  replace('clock_timestamp', 'volatile', ahead),
  ...Object.entries(keywords).map(
    ([name, type]) =>
      `create function pg_catalog."${name}"(int = 6) returns ${type} language sql stable as 'select pg_catalog.timestamptz(now(), $1)::${type}';`,
  ),
].join('');

/** Lets the defaults of columns follow the clock. Returns true if a function or a view still has a keyword that does not. */
export async function adaptDefaults(client: Client): Promise<boolean> {
  const pattern = `'(^|[^"])\\m(${Object.keys(keywords).join('|')})\\M'`;
  const { rows } = await client.query<{ text: string }>(
    `select format('alter table only %s alter %I set default %s', adrelid::regclass, attname, pg_get_expr(adbin, adrelid)) as text
    from pg_attrdef join pg_attribute on attrelid = adrelid and attnum = adnum where pg_get_expr(adbin, adrelid) ~* ${pattern} and attgenerated = ''`,
  );
  for (const { text } of rows)
    await client.query(Buffer.from(withTimeFunctions(Buffer.from(text).toString('latin1')), 'latin1').toString());
  // The objects of a user have numbers from 16384.
  const others = await client.query(`select from pg_proc where oid >= 16384 and prosrc ~* ${pattern}
    union all select from pg_rewrite where case when oid >= 16384 then pg_get_ruledef(oid) ~* ${pattern} end`);
  return others.rows.length > 0;
}
