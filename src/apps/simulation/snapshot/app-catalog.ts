/** Reads the tables, views and functions of an app from PostgreSQL's system catalogs. */
import type { Client } from 'pg';
import { logSchema, logTrigger } from './change-log.js';

export interface Relation {
  readonly oid: number;
  readonly name: string;
  /** The name with its schema, quoted for SQL. */
  readonly path: string;
  /** `r` is a table, `p` a partitioned table, `v` a view, and `m` a materialized view. */
  readonly kind: string;
  /** The names of the columns, in the order of their numbers. */
  readonly columns: readonly string[];
  /** The quoted names of the columns that an INSERT can set, separated by commas. */
  readonly stored: string | null;
  readonly primaryKey: readonly string[];
  /** The other tables that this table references with a foreign key, or that reference this table. */
  readonly neighbours: readonly string[];
  /** True if a statement on this relation can touch any other table, as with views, triggers and partitions. */
  readonly isOpaque: boolean;
  /** True if row-level security is enabled, and has at least one policy. */
  readonly hasPolicies: boolean;
  /** False for a materialized view that was never refreshed. */
  readonly isPopulated: boolean;
  /** The name of the topmost table, the path of the parent, and the clause FOR VALUES. Null if it is no partition. */
  readonly partition: { readonly root: string; readonly parent: string; readonly bound: string } | null;
  /** The triggers that also fire in replica mode, each as in `always trigger audit`. */
  readonly replicaTriggers: readonly string[];
  /** Changes if the change log can have missed rows, as after TRUNCATE or ALTER TABLE. */
  readonly storage: string;
}

const ofApp = (catalog: string, schema: string): string =>
  `(select nspname from pg_namespace where oid = ${schema}) !~ '^pg_|^(information_schema|${logSchema})$'
   and not exists (select from pg_depend where classid = '${catalog}'::regclass and objid = c.oid and deptype = 'e')`;
const appTriggers = `pg_trigger where tgrelid = c.oid and not tgisinternal and tgname <> '${logTrigger}'`;
const hasPolicies = 'relrowsecurity and exists (select from pg_policy where polrelid = c.oid)';
const relationsQuery = `select c.oid, relname as name, format('%s.%I', relnamespace::regnamespace, relname) as path,
    relkind as kind, relispopulated as "isPopulated", ${hasPolicies} as "hasPolicies",
    array(select attname::text from pg_attribute where attrelid = c.oid and attnum > 0 order by attnum) as columns,
    (select string_agg(quote_ident(attname), ', ' order by attnum) from pg_attribute
      where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') as stored,
    array(select attname::text from pg_constraint k join pg_attribute on attrelid = c.oid and attnum = any(conkey)
      where conrelid = c.oid and contype = 'p' order by attnum) as "primaryKey",
    array(select o.relname::text from pg_constraint k join pg_class o on o.oid in (conrelid, confrelid)
      where contype = 'f' and c.oid in (conrelid, confrelid) and o.oid <> c.oid) as neighbours,
    relkind <> 'r' or relispartition or relhassubclass or relhasrules or exists (select from ${appTriggers}) as "isOpaque",
    (select json_build_object('root', (select relname from pg_class where oid = pg_partition_root(c.oid)),
        'parent', inhparent::regclass::text, 'bound', pg_get_expr(c.relpartbound, c.oid))
      from pg_inherits where inhrelid = c.oid and c.relispartition) as partition,
    array(select format('%s trigger %I', case tgenabled when 'A' then 'always' else 'replica' end, tgname)
      from ${appTriggers} and tgenabled in ('A', 'R')) as "replicaTriggers",
    concat_ws(' ', relfilenode, relnatts,
      (select xmin from pg_trigger where tgrelid = c.oid and tgname = '${logTrigger}')) as storage
  from pg_class c where relkind in ('r', 'p', 'v', 'm') and ${ofApp('pg_class', 'relnamespace')} order by 3`;
const functionsQuery = `select distinct proname as name from pg_proc c where ${ofApp('pg_proc', 'pronamespace')}`;

/** The result changes if the catalog must be read again. 16384 is the first ID that PostgreSQL gives to users' objects. */
export const versionQuery = `select concat_ws(' ',
    sum(oid::bigint * (1 + relispartition::int) + hashtext(relname) + relnatts),
    sum(relfilenode::bigint) filter (where relkind = 'r'),
    (select sum(xmin::text::bigint) from pg_trigger where tgname = '${logTrigger}'))
  from pg_class where oid >= 16384 and relkind in ('r', 'p', 'v', 'm', 'S') and relpersistence <> 't'`;

export interface Catalog {
  readonly version: string;
  readonly relations: readonly Relation[];
  /** The names of the app's own SQL functions. */
  readonly functions: readonly string[];
}

export async function readCatalog(client: Client): Promise<Catalog> {
  return {
    version: (await client.query<[string]>({ text: versionQuery, rowMode: 'array' })).rows[0]![0],
    relations: (await client.query<Relation>(relationsQuery)).rows,
    functions: (await client.query<{ name: string }>(functionsQuery)).rows.map(({ name }) => name),
  };
}
