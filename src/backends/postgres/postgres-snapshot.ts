/**
 * Saves all rows of a database, lists what has changed since, and puts the rows back. The copies are temporary tables
 * of lockbench's own session, so the app does not see them. Use it only on a server that lockbench has started.
 */
import type { Client } from 'pg';
import { delay } from '../../base/clock.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { closeConnection, openConnection } from './postgres-connection.js';

export interface Relation {
  readonly oid: number;
  readonly name: string;
  /** The name with its schema, quoted for SQL. */
  readonly path: string;
  /** `r` is a table, `p` a partitioned table, and `v` or `m` a view. */
  readonly kind: string;
  /** The names of the columns, in the order of their numbers. */
  readonly columns: readonly string[];
  /** The quoted names of the columns that an INSERT can set, separated by commas. */
  readonly stored: string | null;
  readonly primaryKey: readonly string[];
  readonly foreignKeys: readonly string[];
  /** The other tables that this table references with a foreign key, or that reference this table. */
  readonly neighbours: readonly string[];
  /** True if a statement on this relation can touch any other table, as with views, triggers and partitions. */
  readonly isOpaque: boolean;
}

export type Row = Readonly<Record<string, unknown>>;

export interface TableChanges {
  readonly table: Relation;
  /** The rows that are new or have changed, without their null values. */
  readonly after: readonly Row[];
  /** The saved rows that are gone or have changed. */
  readonly before: readonly Row[];
}

interface Saved {
  readonly copy: string;
  readonly count: number;
  /** The columns at the time of saving. Null if the table did not exist then. */
  readonly stored: string | null;
}

const ofApp = (catalog: string, schema: string): string =>
  `(select nspname from pg_namespace where oid = ${schema}) !~ '^pg_|^information_schema$'
   and not exists (select from pg_depend where classid = '${catalog}'::regclass and objid = c.oid and deptype = 'e')`;
const keyColumns = (type: string): string =>
  `array(select attname::text from pg_constraint k join pg_attribute on attrelid = c.oid and attnum = any(conkey)
     where conrelid = c.oid and contype = '${type}' order by attnum)`;
const relationsQuery = `select c.oid, relname as name, format('%s.%I', relnamespace::regnamespace, relname) as path,
    relkind as kind,
    array(select attname::text from pg_attribute where attrelid = c.oid and attnum > 0 order by attnum) as columns,
    (select string_agg(quote_ident(attname), ', ' order by attnum) from pg_attribute
      where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') as stored,
    ${keyColumns('p')} as "primaryKey", ${keyColumns('f')} as "foreignKeys",
    array(select o.relname::text from pg_constraint k join pg_class o on o.oid in (conrelid, confrelid)
      where contype = 'f' and c.oid in (conrelid, confrelid) and o.oid <> c.oid) as neighbours,
    relkind <> 'r' or relispartition or relhassubclass or relhasrules
      or exists (select from pg_trigger where tgrelid = c.oid and not tgisinternal) as "isOpaque"
  from pg_class c where relkind in ('r', 'p', 'v', 'm') and ${ofApp('pg_class', 'relnamespace')} order by 3`;
const functionsQuery = `select distinct proname as name from pg_proc c where ${ofApp('pg_proc', 'pronamespace')}`;
const sequencesQuery = `select format('%I.%I', schemaname, sequencename) as path, coalesce(last_value + increment_by, start_value) as next,
  case when increment_by > 0 and not cycle then max_value - coalesce(last_value, start_value) else 0 end as room from pg_sequences`;
/** Changes if a table or a column is added or removed. 16384 is the first ID that PostgreSQL gives to users' objects. */
const versionQuery = `select coalesce(sum(oid::bigint + relnatts), 0)::text from pg_class
  where oid >= 16384 and relkind in ('r', 'p', 'v', 'm', 'S') and relpersistence <> 't'`;
const vacuumEvery = 40;

export class PostgresSnapshot {
  relations: readonly Relation[] = [];
  /** The names of the app's own SQL functions. */
  functions: readonly string[] = [];
  readonly #saved = new Map<string, Saved>();
  readonly #sequences = new Map<string, { readonly next: string; readonly room: string }>();
  readonly #rewritten = new Set<string>();
  #version = '';
  /** The ID of the transaction that last saved or restored the rows. Rows with a higher ID were written by the app. */
  #cleanId = '0';
  #restores = 0;
  #catalogs = 0;

  private constructor(private readonly client: Client) {}

  static async open(endpoint: NodeEndpoint): Promise<PostgresSnapshot> {
    const client = await openConnection(endpoint, 10_000, 'lockbench');
    // PostgreSQL checks for a deadlock once for each wait, after this timeout. With such a short timeout, it always
    // aborts the session that began to wait last.
    await client.query("alter system set deadlock_timeout = '1ms'");
    // Replica mode turns off triggers and foreign keys for this session.
    await client.query("select pg_reload_conf(); set session_replication_role = replica; set lock_timeout = '5s'");
    return new PostgresSnapshot(client);
  }

  get #tables(): readonly Relation[] {
    return this.relations.filter(({ kind }) => kind === 'r');
  }

  /** Reads the list of tables, and copies each new one. A table that was created after `save` gets an empty copy. */
  async #readCatalog(isSaving: boolean): Promise<void> {
    const { client } = this;
    this.#catalogs += 1;
    this.#version = (await client.query<[string]>({ text: versionQuery, rowMode: 'array' })).rows[0]![0];
    this.relations = (await client.query<Relation>(relationsQuery)).rows;
    this.functions = (await client.query<{ name: string }>(functionsQuery)).rows.map(({ name }) => name);
    for (const { path, ...state } of (await client.query<{ path: string; next: string; room: string }>(sequencesQuery))
      .rows)
      if (!this.#sequences.has(path)) this.#sequences.set(path, state);
    for (const { path, stored } of this.#tables.filter((table) => !this.#saved.has(table.path))) {
      const copy = `pg_temp.saved_${this.#saved.size}`;
      const { rowCount } = await client.query(`create table ${copy} as select * from only ${path} where ${isSaving}`);
      this.#saved.set(path, { copy, count: rowCount ?? 0, stored: isSaving ? stored : null });
    }
  }

  async save(): Promise<void> {
    await this.#readCatalog(true);
    this.#cleanId = (await this.client.query<{ id: string }>('select txid_current() as id')).rows[0]!.id;
  }

  async #dirtyTables(): Promise<readonly Relation[]> {
    const tables = this.#tables;
    const tests = tables.map(
      ({ path }) =>
        `(select count(*) <> ${this.#saved.get(path)!.count} or bool_or(xmin::text::bigint > $1) from only ${path})`,
    );
    const text = `select (${versionQuery}) as version, $1::bigint, array[${tests.join(', ')}]::boolean[] as dirty`;
    const found = await this.client
      .query<{ version: string; dirty: boolean[] }>({ name: `dirty_${this.#catalogs}`, text, values: [this.#cleanId] })
      .catch((error: unknown) => {
        // The app has dropped a table.
        if ((error as { code?: string }).code !== '42P01') throw error;
      });
    if (found?.rows[0]!.version === this.#version) return tables.filter((_, at) => found.rows[0]!.dirty[at]);
    await this.#readCatalog(false);
    return this.#dirtyTables();
  }

  async changes(): Promise<readonly TableChanges[]> {
    const tables = await this.#dirtyTables();
    if (tables.length === 0) return [];
    const rowsOf = (path: string): string =>
      `select jsonb_strip_nulls(to_jsonb(lockbench_row)) as row from only ${path} lockbench_row`;
    const parts = tables.flatMap(({ path }, at) => {
      const [now, saved] = [rowsOf(path), rowsOf(this.#saved.get(path)!.copy)];
      return [
        `select ${at} as at, true as "isAfter", row from (${now} except all ${saved}) x`,
        `select ${at}, false, row from (${saved} except all ${now}) x`,
      ];
    });
    const { rows } = await this.client.query<{ at: number; isAfter: boolean; row: Row }>(parts.join(' union all '));
    return tables.map((table, at) => {
      const side = (isAfter: boolean): Row[] =>
        rows.filter((one) => one.at === at && one.isAfter === isAfter).map(({ row }) => row);
      return { table, after: side(true), before: side(false) };
    });
  }

  /**
   * Puts the saved rows back, and moves each sequence to a new number, far from the other sequences. So a value from a
   * sequence differs between two runs, and identifies one row.
   */
  async restore(): Promise<void> {
    const tables = await this.#dirtyTables();
    const turn = ((this.#restores += 1) % 37) + 1;
    const writes = tables.map(({ path }) => {
      const { copy, stored } = this.#saved.get(path)!;
      this.#rewritten.add(path);
      const refill = `insert into ${path} (${stored}) overriding system value select ${stored} from ${copy};`;
      return `delete from only ${path}; ${stored === null ? '' : refill}`;
    });
    const moves = [...this.#sequences].map(([path, { next, room }], at) => {
      const skip = [50_000 * at + 1000 * turn, 10 * turn].find((one) => 10 * one < Number(room)) ?? 0;
      return `setval(to_regclass(${this.client.escapeLiteral(path)}), ${BigInt(next) + BigInt(skip)}, false)`;
    });
    const results = await this.client.query(
      `${writes.join('')} select array[${moves.join(', ')}]::bigint[], txid_current() as id`,
    );
    this.#cleanId = ([results].flat().at(-1)!.rows[0] as { id: string }).id;
    if (this.#restores % vacuumEvery !== 0) return;
    const rewritten = this.#tables.map(({ path }) => path).filter((path) => this.#rewritten.delete(path));
    if (rewritten.length > 0) await this.client.query(`vacuum (truncate false) ${rewritten.join(', ')}`);
  }

  /** Returns the sessions that each of the given sessions waits for. */
  async blockers(pids: readonly number[]): Promise<ReadonlyMap<number, readonly number[]>> {
    const text = 'select pid, pg_blocking_pids(pid) || pg_safe_snapshot_blocking_pids(pid) from unnest($1::int[]) pid';
    const query = { name: 'blockers', text, rowMode: 'array' } as const;
    return new Map((await this.client.query<[number, number[]]>({ ...query, values: [pids] })).rows);
  }

  /** Ends the sessions of a killed app. A session that waits for a lock does not notice that its client is gone. */
  async endSessions(): Promise<void> {
    const others = "from pg_stat_activity where backend_type = 'client backend' and application_name <> 'lockbench'";
    while ((await this.client.query(`select pg_terminate_backend(pid) ${others}`)).rowCount !== 0) await delay(2);
  }

  close(): void {
    closeConnection(this.client);
  }
}
