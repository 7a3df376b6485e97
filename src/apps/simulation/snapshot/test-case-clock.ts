/**
 * Lets `now()` and similar functions differ from the real time. `pg_sleep` and timeouts
 * stay real. The offset is in a sequence, because no snapshot hides its value. No ORM looks for tables in its schema.
 */
import type { Client } from 'pg';
import { bodyWithTimeFunctions, withTimeFunctions } from '../time-keywords.js';

const keywords = {
  current_timestamp: 'timestamptz',
  localtimestamp: 'timestamp',
  current_time: 'timetz',
  localtime: 'time',
  current_date: 'date',
};
const sequence = 'information_schema.lockbench_clock';
const ahead = `pg_catalog.pg_sequence_last_value('${sequence}')`;
/** The time stands still during a transaction. A session without `setTransactionClock` keeps the offset of its first use. */
const aheadInTransaction = `coalesce(nullif(current_setting('lockbench.ahead', true), ''), set_config('lockbench.ahead', ${ahead}::text, true))::bigint`;

const replace = (name: string, volatility: string, ms: string): string => `
  alter function pg_catalog.${name}() rename to real_${name};
  create function pg_catalog.${name}() returns timestamptz language plpgsql ${volatility}
    as $$ begin return pg_catalog.real_${name}() + ${ms} * interval '1 ms'; end $$;`;

export const setClockAhead = (ms: number): string => `select setval('${sequence}', ${Math.round(ms)});`;

/** Sets the offset for the next transactions of a session. */
export const setTransactionClock = (ms: number): string => `set lockbench.ahead = '${Math.round(ms)}'`;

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

const pattern = `'(^|[^"])\\m(${Object.keys(keywords).join('|')})\\M'`;

/** Lists the statements that define again each object with a keyword. The objects of a user have numbers from 16384. */
const definitions = `select * from (
  select format('alter table only %s alter %I set default %s', adrelid::regclass, attname, pg_get_expr(adbin, adrelid)) as text, null as body
    from pg_attrdef join pg_attribute on attrelid = adrelid and attnum = adnum where attgenerated = ''
  union all select format('alter %1$s drop constraint %2$I; alter %1$s add constraint %2$I %3$s',
      case when conrelid = 0 then 'domain ' || contypid::regtype else 'table ' || conrelid::regclass end, conname, pg_get_constraintdef(oid)), null
    from pg_constraint where oid >= 16384 and contype = 'c' and coninhcount = 0
  union all select format('alter policy %I on %s %s %s', polname, polrelid::regclass,
      'using (' || pg_get_expr(polqual, polrelid) || ')', 'with check (' || pg_get_expr(polwithcheck, polrelid) || ')'), null from pg_policy
  union all select format('create or replace view %s %s as %s', oid::regclass, 'with (' || array_to_string(reloptions, ',') || ')', pg_get_viewdef(oid)), null
    from pg_class where oid >= 16384 and relkind = 'v'
  union all select pg_get_functiondef(oid), nullif(prosrc, '') from pg_proc
    where oid >= 16384 and prokind in ('f', 'p') and pronamespace <> 'pg_catalog'::regnamespace
      and prolang in (select oid from pg_language where lanname in ('sql', 'plpgsql'))
  offset 0) all_ where text ~* ${pattern}`;

const inUtf8 = (change: (bytes: string) => string, text: string): string =>
  Buffer.from(change(Buffer.from(text).toString('latin1')), 'latin1').toString();

/**
 * Lets defaults, checks, policies, views and functions follow the clock. Returns true if a keyword is left that does not,
 * as in a materialized view or in dynamic SQL.
 */
export async function adaptDefinitions(client: Client): Promise<boolean> {
  for (const { text, body } of (await client.query<{ text: string; body: string | null }>(definitions)).rows) {
    const adapted =
      body === null ? inUtf8(withTimeFunctions, text) : text.replace(body, () => inUtf8(bodyWithTimeFunctions, body));
    await client.query(`set local check_function_bodies = off; ${adapted}`);
  }
  const others = await client.query(`select from pg_proc where oid >= 16384 and prosrc ~* ${pattern}
    union all select from pg_rewrite where case when oid >= 16384 then pg_get_ruledef(oid) ~* ${pattern} end`);
  return others.rows.length > 0;
}
