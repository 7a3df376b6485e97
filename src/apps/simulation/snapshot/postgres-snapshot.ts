/**
 * Saves all rows of a database, lists what has changed since, and puts the rows back. The copies are temporary tables
 * of lockbench's own session, so the app does not see them. Use it only on a server that lockbench has started.
 */
import type { Client } from 'pg';
import { delay } from '../../../base/clock.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { backendIdOf, closeConnection, openConnection } from '../../../backends/postgres/postgres-connection.js';
import { readCatalog, versionQuery, type Catalog, type Relation } from './app-catalog.js';
import { createLog, hasLoggedRows, isLoggedRow, logTable, replacedRows, startLogging } from './change-log.js';
import { Sequences } from './sequences.js';
import { adaptDefinitions, installClock, setClockAhead } from './test-case-clock.js';
import { parseExactJson } from '../../../base/exact-json.js';

export type Row = Readonly<Record<string, unknown>>;

export interface TableChanges {
  readonly table: Relation;
  /** The rows that are new or have changed, without their null values. */
  readonly after: readonly Row[];
  /** The saved rows that are gone or have changed. */
  readonly before: readonly Row[];
}

export interface SnapshotOptions {
  /** Rebuilds each changed table from nothing, so that its rows keep their physical order. Default: false */
  readonly keepsRowOrder?: boolean;
  /** Empties the tables that were created after `save`. Default: drops them */
  readonly keepsNewTables?: boolean;
}

/** Thrown if the app has dropped or renamed a table, whose definition is not saved. The message is its name. */
export class MissingTable extends Error {}

interface Saved {
  /** The relation at the time of saving. */
  readonly relation: Relation;
  readonly copy: string;
  readonly count: number;
}

/** A table with more rows gets a change log. For smaller ones, reading all rows is as fast. */
const mostScannedRows = 50;
/** A table with more rows counts as large. */
const mostRewrittenRows = 500;
const vacuumEvery = 40;
const limitMs = 10_000;
const kindNames: Readonly<Record<string, string>> = { v: 'view', m: 'materialized view' };

const codeOf = (error: unknown): string | undefined => (error as { code?: string }).code;
const hasRows = ({ kind }: Relation): boolean => kind === 'r' || kind === 'm';

export class PostgresSnapshot {
  /** All relations of the app, also those that an earlier run has created. */
  relations: readonly Relation[] = [];
  functions: Catalog['functions'] = [];
  /** True if the run before the last `changes` has taken a value from a sequence. */
  hasUsedSequences = false;
  /** True if `restore` has ever dropped a table that the app had created. */
  hasDroppedTables = false;
  #catalog: Catalog = { version: '', relations: [], functions: [] };
  readonly #saved = new Map<string, Saved>();
  readonly #sequences: Sequences;
  readonly #rewritten = new Set<string>();
  /** The ID of the transaction that last saved or restored the rows. Rows with a higher ID were written by the app. */
  #cleanId = '0';
  #restores = 0;
  #catalogs = 0;
  #hasLog = false;
  /** How far the clock of the server is ahead of the real time, in ms. */
  aheadMs = 0;

  private constructor(
    private readonly client: Client,
    readonly options: SnapshotOptions,
  ) {
    this.#sequences = new Sequences(client);
  }

  static async open(endpoint: NodeEndpoint, options: SnapshotOptions = {}): Promise<PostgresSnapshot> {
    const client = await openConnection(endpoint, limitMs, 'lockbench');
    await client.query('set role none');
    // PostgreSQL checks for a deadlock once for each wait, after this timeout. With such a short timeout, it always
    // aborts the session that began to wait last.
    await client.query("alter system set deadlock_timeout = '1ms'");
    // Replica mode turns off triggers and foreign keys for this session.
    await client.query("select pg_reload_conf(); set session_replication_role = replica; set lock_timeout = '5s'");
    return new PostgresSnapshot(client, options);
  }

  async installClock(): Promise<void> {
    await this.client.query(installClock);
  }

  adaptDefinitions(): Promise<boolean> {
    return adaptDefinitions(this.client);
  }

  /** Needs `installClock`. */
  async setClockAhead(ms: number): Promise<void> {
    if (ms !== this.aheadMs) await this.client.query(setClockAhead((this.aheadMs = ms)));
  }

  /** True if any run has taken a value from a sequence. */
  get hasSequences(): boolean {
    return this.#sequences.areUsed;
  }

  /** The relations that exist now, but did not at `save`. */
  get newTables(): readonly Relation[] {
    return this.#catalog.relations.filter(({ path }) => !this.#saved.has(path));
  }

  /** The names of the tables in which `restore` replaces only the changed rows. */
  get largeTables(): readonly string[] {
    return this.#catalog.relations.filter((table) => this.#isLarge(table)).map(({ name }) => name);
  }

  #isLogged({ path, kind, storage }: Relation): boolean {
    const saved = this.#saved.get(path);
    return kind === 'r' && saved?.relation.storage === storage && saved.count > mostScannedRows;
  }

  #isLarge(table: Relation): boolean {
    return (
      !this.options.keepsRowOrder && this.#isLogged(table) && this.#saved.get(table.path)!.count > mostRewrittenRows
    );
  }

  async #readCatalog(): Promise<void> {
    this.#catalogs += 1;
    const { relations, functions } = (this.#catalog = await readCatalog(this.client));
    this.relations = [...new Map([...this.relations, ...relations].map((one) => [one.path, one])).values()];
    this.functions = functions;
  }

  /** Returns the columns whose sequences were moved past the ids that their rows already have. */
  async save(): Promise<readonly string[]> {
    const { client } = this;
    await this.#readCatalog();
    for (const relation of this.relations) {
      const copy = `pg_temp.saved_${this.#saved.size}`;
      const text = `create table ${copy} as select * from only ${relation.path}`;
      const count = hasRows(relation) && relation.isPopulated ? (await client.query(text)).rowCount! : 0;
      this.#saved.set(relation.path, { relation, copy, count });
    }
    const logged = this.relations.filter((table) => this.#isLogged(table));
    this.#hasLog = logged.length > 0;
    if (this.#hasLog) {
      const pid = await backendIdOf(client, limitMs);
      await client.query(createLog + logged.map((table) => startLogging(table, pid)).join(''));
      await this.#readCatalog();
      for (const relation of this.relations)
        this.#saved.set(relation.path, { ...this.#saved.get(relation.path)!, relation });
    }
    const moved = await this.#sequences.save(false);
    this.#cleanId = (await client.query<{ id: string }>('select txid_current() as id')).rows[0]!.id;
    return moved;
  }

  /** Returns whether new sessions start with another role, as after `ALTER ROLE ... SET role`. */
  async hasDefaultRole(): Promise<boolean> {
    const text = "select from pg_db_role_setting, unnest(setconfig) setting where setting like 'role=%'";
    return (await this.client.query(text)).rowCount !== 0;
  }

  async #dirtyTables(): Promise<readonly Relation[]> {
    const tables = this.#catalog.relations.filter(hasRows);
    const tests = tables.map((table) => {
      const { path, oid, kind } = table;
      if (this.#isLogged(table)) return hasLoggedRows(table);
      // Each REFRESH updates the row of its view in pg_class.
      if (kind === 'm') return `(select xmin::text::bigint > $1 from pg_class where oid = ${oid})`;
      return `(select count(*) <> ${this.#saved.get(path)?.count ?? 0} or bool_or(xmin::text::bigint > $1) from only ${path})`;
    });
    const text = `select (${versionQuery}), array[${tests.join(', ')}]::boolean[], ${this.#sequences.lastValues}, $1::bigint`;
    const query = { name: `dirty_${this.#catalogs}`, text, values: [this.#cleanId], rowMode: 'array' as const };
    const found = await this.client.query<[string, boolean[], (string | null)[]]>(query).catch((error: unknown) => {
      // The app has dropped a table or a schema.
      if (codeOf(error) !== '42P01' && codeOf(error) !== '3F000') throw error;
    });
    const [version, isDirty, lastValues] = found?.rows[0] ?? [];
    if (version === this.#catalog.version) {
      this.hasUsedSequences = this.#sequences.noteValues(lastValues!);
      return tables.filter((_, at) => isDirty![at]);
    }
    await this.#readCatalog();
    await this.#sequences.save(true);
    return this.#dirtyTables();
  }

  /** Lists the changes of tables. Materialized views are left out, because they only repeat tables. */
  async changes(): Promise<readonly TableChanges[]> {
    const tables = (await this.#dirtyTables()).filter(({ kind }) => kind === 'r');
    if (tables.length === 0) return [];
    const rowsOf = (source: string, condition = 'true'): string =>
      `select jsonb_strip_nulls(to_jsonb(lockbench_row)) as row from ${source} lockbench_row where ${condition}`;
    const parts = tables.flatMap((table, at) => {
      const [own, copy] = [`only ${table.path}`, this.#saved.get(table.path)?.copy];
      const [now, saved] = this.#isLogged(table)
        ? [rowsOf(own, isLoggedRow(table)), rowsOf(replacedRows(table))]
        : [rowsOf(own), copy === undefined ? rowsOf(own, 'false') : rowsOf(copy)];
      return [
        `select ${at} as at, true as "isAfter", row::text from (${now} except all ${saved}) x`,
        `select ${at}, false, row::text from (${saved} except all ${now}) x`,
      ];
    });
    const { rows } = await this.client.query<{ at: number; isAfter: boolean; row: string }>(parts.join(' union all '));
    return tables.map((table, at) => {
      const side = (isAfter: boolean): Row[] =>
        rows.filter((one) => one.at === at && one.isAfter === isAfter).map(({ row }) => parseExactJson(row) as Row);
      return { table, after: side(true), before: side(false) };
    });
  }

  /** Returns the statements that put the rows of a relation back. */
  #refill(table: Relation, staysEmpty = false): string {
    const { path, oid, kind, replicaTriggers } = table;
    const { relation, copy, count = 0 } = this.#saved.get(path) ?? {};
    const [condition, source] = this.#isLarge(table) ? [isLoggedRow(table), replacedRows(table)] : ['true', copy];
    const columns = relation?.stored;
    const insert = `insert into ${path} (${columns}) overriding system value select ${columns} from ${source} saved;`;
    const writes = `delete from only ${path} where ${condition}; ${count === 0 || staysEmpty ? '' : insert}`;
    this.#rewritten.add(path);
    // REFRESH cannot bring back a view that was out of date. So the view becomes a table within this transaction.
    if (kind === 'm')
      return `update pg_class set relkind = 'r', relhasrules = false, relispopulated = true where oid = ${oid}; ${writes}
        update pg_class set relkind = 'm', relhasrules = true, relispopulated = ${relation?.isPopulated ?? true} where oid = ${oid};`;
    return replicaTriggers.reduce(
      (text, one) => `alter table ${path} ${one.replace(/\w+/, 'disable')}; ${text} alter table ${path} enable ${one};`,
      writes,
    );
  }

  /** Returns the statements that remove new relations, and that bring back dropped and detached partitions. */
  #definitions(): { readonly drops: readonly string[]; readonly partitions: readonly string[] } {
    const now = new Map(this.#catalog.relations.map((one) => [one.path, one]));
    const partitions = [...this.#saved.values()].flatMap(({ relation: { path, name, kind, partition } }) => {
      if (!now.has(path) && (partition === null || kind !== 'r')) throw new MissingTable(name);
      if (partition === null || now.get(path)?.partition != null) return [];
      return `drop table if exists ${path}; create table ${path} partition of ${partition.parent} ${partition.bound};`;
    });
    const dropped = this.options.keepsNewTables ? [] : this.newTables;
    return {
      partitions,
      drops: dropped.map(({ kind, path }) => `drop ${kindNames[kind] ?? 'table'} if exists ${path} cascade;`),
    };
  }

  /** @param shiftsSequences True to let the sequences give other values than usual. See `Sequences.restore`. */
  async restore(shiftsSequences = false): Promise<void> {
    const { client } = this;
    let tables = await this.#dirtyTables();
    const { drops, partitions } = this.#definitions();
    if (drops.length + partitions.length > 0) {
      this.hasDroppedTables ||= drops.length > 0;
      // A default partition must not have rows that belong to a partition that comes back.
      const defaults = tables.filter(({ partition }) => partition?.bound === 'DEFAULT');
      await this.#write([...defaults.map(({ path }) => `truncate ${path} cascade;`), ...drops, ...partitions].join(''));
      tables = await this.#dirtyTables();
    }
    const emptied = this.options.keepsRowOrder ? tables.filter(({ kind }) => kind === 'r') : [];
    if (emptied.length > 0) {
      // New rows would otherwise fill the free space of the old ones, in any order.
      await this.#write(emptied.map((table) => this.#refill(table, true)).join(''));
      await client.query(`vacuum ${emptied.map(({ path }) => path).join(', ')}`);
    }
    const refills = tables.map((table) => this.#refill(table)).join('');
    const clearLog = this.#hasLog ? `delete from ${logTable};` : '';
    this.#cleanId = await this.#write(refills + clearLog + this.#sequences.restore(shiftsSequences));
    if ((this.#restores += 1) % vacuumEvery !== 0) return;
    const rewritten = this.#catalog.relations.map(({ path }) => path).filter((path) => this.#rewritten.delete(path));
    if (rewritten.length > 0)
      await client.query(`vacuum (truncate false) ${[...rewritten, ...(this.#hasLog ? [logTable] : [])].join(', ')}`);
  }

  /** Runs statements in one transaction, and returns its ID. */
  async #write(statements: string): Promise<string> {
    const run = async (text: string): Promise<string> =>
      ([await this.client.query(`${text} select txid_current() as id`)].flat().at(-1)!.rows[0] as { id: string }).id;
    return run(statements).catch(async (error: unknown) => {
      // PostgreSQL refuses to delete from a published table that has no fitting replica identity.
      if (codeOf(error) !== '55000' && codeOf(error) !== '42P10') throw error;
      const { rows } = await this.client.query<{ name: string; actions: string }>(`select quote_ident(pubname) as name,
        concat_ws(',', case when pubinsert then 'insert' end, case when pubupdate then 'update' end, 'delete',
          case when pubtruncate then 'truncate' end) as actions from pg_publication where pubdelete`);
      const publish = (isOn: boolean): string =>
        rows.map(({ name, actions }) => `alter publication ${name} set (publish = '${isOn ? actions : ''}');`).join('');
      return run(publish(false) + statements + publish(true));
    });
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
