/**
 * Lets `now()` and similar functions run ahead of the real time. Keywords such as CURRENT_TIMESTAMP, `pg_sleep` and timeouts
 * stay real. The offset is in a sequence, because no snapshot hides its value. No ORM looks for tables in its schema.
 */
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
  `create sequence ${sequence} minvalue 0; grant select on ${sequence} to public;`,
  setClockAhead(0),
  replace('now', 'stable', aheadInTransaction),
  replace('transaction_timestamp', 'stable', aheadInTransaction),
  replace('statement_timestamp', 'stable', ahead),
  replace('clock_timestamp', 'volatile', ahead),
].join('');
