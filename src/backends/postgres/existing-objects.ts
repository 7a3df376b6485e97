/** Knows the objects that a database had before an SQL file runs, and which of them a name in the file can mean. */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { closeConnection, openConnection, unreachable } from './postgres-connection.js';

/**
 * Each kind has its own names. `relation` includes indexes, sequences and types, `function` includes operators, and
 * `text` stands for collations and text search. A table with a default that can write, such as `nextval`, is also a
 * `default`. A domain with such a default is a `domain`, and so is a table that uses it. A view whose query can write
 * is also a `view`. A `path` is a `search_path`.
 */
export type ObjectKind = 'relation' | 'function' | 'text' | 'schema' | 'role' | 'default' | 'domain' | 'view' | 'path';

export interface ObjectName {
  readonly kind: ObjectKind;
  /** Default: found with `search_path` */
  readonly schema?: string | undefined;
  readonly name: string;
  /** The argument types of a function, and how many arguments a call can have. */
  readonly signature?: { readonly types: readonly string[]; readonly fewest: number; readonly most: number };
}

export interface CatalogRow extends ObjectName {
  /** True for a function that PostgreSQL allows to write. Default: false */
  readonly isVolatile?: boolean;
  /** The code of a function. */
  readonly source?: string | null;
  /** True for a table that was created after the run began. Default: false */
  readonly isOfRun?: boolean;
}

/** Functions of PostgreSQL and its extensions that are volatile only because each call has another result. */
export const generators =
  /^(random|clock_timestamp|gen_random_uuid|gen_random_bytes|uuid_generate_v[14]|uuid_generate_v1mc|uuidv[47])$/;

/** Lower IDs belong to PostgreSQL's own objects. Their views, such as `pg_locks`, only read. */
const firstUserId = 16_384;

const catalogQuery = `
  WITH RECURSIVE reads (view_id, rule_id) AS (
    SELECT ev_class, pg_rewrite.oid FROM pg_rewrite JOIN pg_class ON pg_class.oid = ev_class
      WHERE relkind = 'v' AND rulename = '_RETURN' AND ev_class >= ${firstUserId}
    UNION SELECT refs.ev_class, rule_id FROM reads JOIN pg_depend ON refobjid = view_id
      JOIN pg_rewrite AS refs ON refs.oid = objid AND classid = 'pg_rewrite'::regclass AND rulename = '_RETURN'
      JOIN pg_class ON pg_class.oid = refs.ev_class AND relkind = 'v'
  )
  SELECT kind, nspname AS schema, name, false AS "isVolatile", NULL AS source, NULL::jsonb AS signature
  FROM (
    SELECT 'relation', relnamespace, relname::text FROM pg_class
    UNION ALL SELECT 'relation', typnamespace, typname FROM pg_type
      WHERE typcategory <> 'A' AND typnamespace <> 'pg_catalog'::regnamespace
    UNION ALL SELECT 'text', cfgnamespace, cfgname FROM pg_ts_config
    UNION ALL SELECT 'text', dictnamespace, dictname FROM pg_ts_dict
    UNION ALL SELECT 'text', collnamespace, collname FROM pg_collation
    UNION ALL SELECT 'schema', NULL, nspname FROM pg_namespace
    UNION ALL SELECT 'role', NULL, rolname FROM pg_roles
    UNION ALL SELECT 'path', NULL, boot_val FROM pg_settings WHERE name = 'search_path'
    UNION ALL SELECT 'path', NULL, substring(setting, '^search_path=(.*)') FROM pg_db_role_setting, unnest(setconfig) setting
      WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    UNION ALL SELECT kind, schema_id, name FROM (
      SELECT 'default', relnamespace, relname, adbin FROM pg_attrdef JOIN pg_class ON pg_class.oid = adrelid
      UNION ALL SELECT 'domain', typnamespace, typname, typdefaultbin FROM pg_type
      UNION ALL SELECT 'domain', relnamespace, relname, typdefaultbin
        FROM pg_type JOIN pg_attribute ON atttypid = pg_type.oid JOIN pg_class ON pg_class.oid = attrelid
      UNION ALL SELECT 'view', relnamespace, relname, ev_action
        FROM reads JOIN pg_rewrite ON pg_rewrite.oid = rule_id JOIN pg_class ON pg_class.oid = view_id
    ) AS defaults (kind, schema_id, name, expression), regexp_matches(expression, ':funcid ([0-9]+)', 'g') AS called
      JOIN pg_proc ON pg_proc.oid = called[1]::oid WHERE provolatile = 'v' AND proname !~ '${generators.source}'
  ) AS objects (kind, schema_id, name) LEFT JOIN pg_namespace ON pg_namespace.oid = schema_id WHERE name IS NOT NULL
  UNION ALL SELECT 'function', nspname, name, volatility = 'v', source, jsonb_build_object(
    'types', ARRAY(SELECT (SELECT typname FROM pg_type WHERE oid = id) FROM unnest(types) AS id),
    'fewest', cardinality(types) - optional, 'most', CASE WHEN is_variadic THEN 100 ELSE cardinality(types) END)
  FROM (
    SELECT pronamespace, proname, provolatile, prosrc, proargtypes::oid[], pronargdefaults, provariadic <> 0 FROM pg_proc
    UNION ALL SELECT oprnamespace, oprname, 'i', NULL, array_remove(ARRAY[oprleft, oprright], 0::oid), 0, false FROM pg_operator
  ) AS functions (schema_id, name, volatility, source, types, optional, is_variadic)
  JOIN pg_namespace ON pg_namespace.oid = schema_id`;

const createdQuery = `SELECT nspname || '.' || relname AS name
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid > $1::oid`;

const connectLimitMs = 10_000;

export async function readExistingObjects(endpoint: NodeEndpoint): Promise<ExistingObjects> {
  const client = await openConnection(endpoint, connectLimitMs, 'lockbench');
  try {
    const { rows } = await client.query<CatalogRow>(catalogQuery);
    const session = await client.query<{ user: string; path: string }>(
      `SELECT current_user AS user, current_setting('search_path') AS path`,
    );
    const [{ user, path }] = session.rows;
    const created = await client.query<{ name: string }>(createdQuery, [endpoint.lastRelationId ?? null]);
    const ofRun = new Set(created.rows.map(({ name }) => name));
    const marked = rows.map((row) => (ofRun.has(`${row.schema}.${row.name}`) ? { ...row, isOfRun: true } : row));
    return new ExistingObjects(marked, user, identifiersIn(path));
  } catch (error) {
    throw unreachable(endpoint, (error as Error).message);
  } finally {
    closeConnection(client);
  }
}

/** Splits a value of `search_path`, such as `"$user", public`, or a qualified name. */
export function identifiersIn(text: string, separator = ','): readonly string[] {
  return [...text.matchAll(new RegExp(`"((?:[^"]|"")*)"|[^\\s${separator}]+`, 'g'))].map(
    ([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.toLowerCase(),
  );
}

const isRelation = ({ kind }: ObjectName): boolean => kind === 'relation';

const takeSameCall = ({ signature: one }: ObjectName, { signature: other }: ObjectName): boolean =>
  one !== undefined && other !== undefined && one.fewest <= other.most && other.fewest <= one.most;

export class ExistingObjects {
  readonly #byName: ReadonlyMap<string, readonly CatalogRow[]>;
  /** The roles that `$user` in the search path can stand for. */
  readonly #roles: string[];
  readonly #newSchemas = new Set<string>();
  /** The search paths that other sessions can have. */
  readonly #otherPaths: readonly (readonly string[])[];
  #path: readonly string[];
  #alwaysSearched: readonly string[] = [];

  constructor(
    private readonly rows: readonly CatalogRow[],
    user: string,
    private readonly defaultPath: readonly string[],
  ) {
    this.#byName = Map.groupBy(rows, ({ kind, name }) => `${kind} ${name}`);
    this.#roles = [user];
    this.#path = defaultPath;
    this.#otherPaths = [
      defaultPath,
      ...rows.filter(({ kind }) => kind === 'path').map(({ name }) => identifiersIn(name)),
    ];
  }

  /** Follows a change of `search_path`. A local change ends with its transaction, so the old schemas still count. */
  setPath(schemas: readonly string[] | 'default', isLocal: boolean): void {
    this.#path = [...(schemas === 'default' ? this.defaultPath : schemas), ...(isLocal ? this.#path : [])];
  }

  /** Makes a name without a schema reach all schemas, whatever the search path is. */
  searchAllSchemas(): void {
    this.#alwaysSearched = this.rows.filter(({ kind }) => kind === 'schema').map(({ name }) => name);
  }

  addRole(role: string): void {
    this.#roles.unshift(role);
  }

  addSchema(schema: string): void {
    this.#newSchemas.add(schema);
  }

  /** Returns the existing objects that a statement can reach with this name. */
  find({ kind, schema, name }: ObjectName): readonly CatalogRow[] {
    const schemas = schema === undefined ? ['pg_catalog', ...this.#schemas(), ...this.#alwaysSearched] : [schema];
    const named = this.#byName.get(`${kind} ${name === '$user' ? this.#roles[0] : name}`) ?? [];
    return named.filter((row) => row.schema == null || schemas.includes(row.schema));
  }

  /** Returns the existing objects that have this name in the schema in which `CREATE` would put it. */
  findInPlaceOf(object: ObjectName): readonly CatalogRow[] {
    return this.find({ ...object, schema: this.#placeOf(object) });
  }

  /**
   * Returns the existing objects that the queries of other sessions could no longer reach once `object` is created. An
   * overload competes from any place in a search path. A schema counts as hiding all tables that come after it, because
   * it also captures their `CREATE TABLE IF NOT EXISTS`.
   */
  findHiddenBy(object: ObjectName): readonly CatalogRow[] {
    const { kind, name, signature } = object;
    const isSame = (row: CatalogRow): boolean => String(row.signature?.types ?? []) === String(signature?.types ?? []);
    if (this.findInPlaceOf(object).some(isSame)) return [];
    const place = kind === 'schema' ? name : this.#placeOf(object);
    const rivals = kind === 'schema' ? this.rows.filter(isRelation) : (this.#byName.get(`${kind} ${name}`) ?? []);
    // A session can also choose any existing schema for itself.
    const paths = [...this.#otherPaths, this.#byName.has(`schema ${place}`) ? [place] : []];
    return rivals.filter((row) =>
      paths.some((path) => {
        const [own, other] = [this.#rankIn(path, place), this.#rankIn(path, row.schema ?? '')];
        return own >= 0 && other >= 0 && (isSame(row) ? own < other : takeSameCall(row, object));
      }),
    );
  }

  /** Returns the position at which a search path looks into a schema, or -1. */
  #rankIn(path: readonly string[], schema: string): number {
    const searched = path.includes('pg_catalog') ? path : ['pg_catalog', ...path];
    return searched.findIndex((one) => one === schema || (one === '$user' && this.#byName.has(`role ${schema}`)));
  }

  #placeOf({ schema }: ObjectName): string {
    const isSchema = (name: string): boolean => this.#newSchemas.has(name) || this.#byName.has(`schema ${name}`);
    return schema ?? this.#schemas().find(isSchema) ?? '';
  }

  #schemas(): readonly string[] {
    return this.#path.flatMap((schema) => (schema === '$user' ? this.#roles : schema));
  }
}
